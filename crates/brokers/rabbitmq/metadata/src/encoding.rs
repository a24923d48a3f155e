//! Encodes commands for the Raft log, and the whole metadata for snapshots.

use amq_protocol_types::generation::gen_field_table;
use amq_protocol_types::parsing::parse_field_table;
use amqp::v091::FieldTable;
use bytes::Bytes;
use rabbitmq_raft::codec::{DecodeError, Reader, Writer};

use crate::{
    ApplyTo, Binding, Command, DeleteReason, Destination, Exchange, ExchangeType, Metadata, Pattern, Policy,
    PolicyKind, Queue, QueueKind,
};

use crate::{DEFAULT_VHOST, HashingAlgorithm, Permission, User};

const SNAPSHOT_VERSION: u8 = 1;

// A variant is encoded as its index in one of these lists.
const QUEUE_KINDS: [QueueKind; 2] = [QueueKind::Classic, QueueKind::Quorum];
const DELETE_REASONS: [DeleteReason; 5] = [
    DeleteReason::Client,
    DeleteReason::AutoDelete,
    DeleteReason::OwnerClosed,
    DeleteReason::Expired,
    DeleteReason::NodeDown,
];
const APPLY_TO: [ApplyTo; 6] = [
    ApplyTo::All,
    ApplyTo::Exchanges,
    ApplyTo::Queues,
    ApplyTo::ClassicQueues,
    ApplyTo::QuorumQueues,
    ApplyTo::Streams,
];

fn variant_index<T: PartialEq>(variants: &[T], variant: T) -> u8 {
    variants.iter().position(|listed| *listed == variant).expect("every variant is listed") as u8
}

fn read_variant<T: Copy>(reader: &mut Reader, variants: &[T], field: &'static str) -> Result<T, DecodeError> {
    variants.get(usize::from(reader.u8()?)).copied().ok_or(DecodeError::Invalid(field))
}

fn encode_table(table: &FieldTable) -> Option<Vec<u8>> {
    cookie_factory::gen_simple(gen_field_table(table), Vec::new()).ok()
}

fn write_table<'w>(writer: &'w mut Writer, table: &FieldTable) -> &'w mut Writer {
    writer.bytes(&encode_table(table).expect("a table that AMQP can carry"))
}

/// The parser accepts some tables that cannot be written again. These are refused, since a snapshot must write them.
fn read_table(reader: &mut Reader) -> Result<FieldTable, DecodeError> {
    match parse_field_table(&reader.bytes()?[..]) {
        Ok(([], table)) if encode_table(&table).is_some() => Ok(table),
        _ => Err(DecodeError::Invalid("field table")),
    }
}

fn write_exchange<'w>(writer: &'w mut Writer, exchange: &Exchange) -> &'w mut Writer {
    writer.string(&exchange.vhost).string(&exchange.name).string(exchange.kind.name());
    writer.bool(exchange.durable).bool(exchange.auto_delete).bool(exchange.internal);
    write_table(writer, &exchange.arguments)
}

fn read_exchange(reader: &mut Reader) -> Result<Exchange, DecodeError> {
    Ok(Exchange {
        vhost: reader.string()?,
        name: reader.string()?,
        kind: ExchangeType::parse(&reader.string()?).map_err(|_| DecodeError::Invalid("exchange type"))?,
        durable: reader.bool()?,
        auto_delete: reader.bool()?,
        internal: reader.bool()?,
        arguments: read_table(reader)?,
    })
}

fn write_queue<'w>(writer: &'w mut Writer, queue: &Queue) -> &'w mut Writer {
    writer.u64(queue.id).string(&queue.vhost).string(&queue.name).bool(queue.durable).bool(queue.auto_delete);
    write_table(writer.option(queue.owner, Writer::u64), &queue.arguments).u8(variant_index(&QUEUE_KINDS, queue.kind));
    writer.list(queue.members.iter().copied(), Writer::u32).u64(queue.incarnation)
}

fn read_queue(reader: &mut Reader) -> Result<Queue, DecodeError> {
    let queue = Queue {
        id: reader.u64()?,
        vhost: reader.string()?,
        name: reader.string()?,
        durable: reader.bool()?,
        auto_delete: reader.bool()?,
        owner: reader.option(Reader::u64)?,
        arguments: read_table(reader)?,
        kind: read_variant(reader, &QUEUE_KINDS, "queue type")?,
        members: reader.list(Reader::u32)?,
        incarnation: reader.u64()?,
    };
    if queue.members.is_empty() { Err(DecodeError::Invalid("list of a queue's nodes")) } else { Ok(queue) }
}

fn write_binding<'w>(writer: &'w mut Writer, binding: &Binding) -> &'w mut Writer {
    writer.string(&binding.vhost).string(&binding.source);
    writer.bool(matches!(binding.destination, Destination::Exchange(_))).string(binding.destination.name());
    write_table(writer.string(&binding.routing_key), &binding.arguments)
}

fn read_binding(reader: &mut Reader) -> Result<Binding, DecodeError> {
    Ok(Binding {
        vhost: reader.string()?,
        source: reader.string()?,
        destination: match reader.bool()? {
            true => Destination::Exchange(reader.string()?),
            false => Destination::Queue(reader.string()?),
        },
        routing_key: reader.string()?,
        arguments: read_table(reader)?,
    })
}

fn write_policy<'w>(writer: &'w mut Writer, policy: &Policy) -> &'w mut Writer {
    writer.string(&policy.vhost).string(&policy.name).string(policy.pattern.as_str());
    writer.u32(policy.priority.cast_unsigned()).u8(variant_index(&APPLY_TO, policy.apply_to));
    write_table(writer, &policy.definition)
}

fn read_policy(reader: &mut Reader) -> Result<Policy, DecodeError> {
    Ok(Policy {
        vhost: reader.string()?,
        name: reader.string()?,
        pattern: Pattern::parse(&reader.string()?).map_err(|_| DecodeError::Invalid("pattern of a policy"))?,
        priority: reader.u32()?.cast_signed(),
        apply_to: read_variant(reader, &APPLY_TO, "scope of a policy")?,
        definition: read_table(reader)?,
    })
}

fn write_user<'w>(writer: &'w mut Writer, user: &User) -> &'w mut Writer {
    writer.string(&user.name).list(user.tags.iter(), |writer, tag| writer.string(tag));
    writer.string(user.algorithm.name()).bytes(&user.hash)
}

fn read_user(reader: &mut Reader) -> Result<User, DecodeError> {
    Ok(User {
        name: reader.string()?,
        tags: reader.list(Reader::string)?,
        algorithm: HashingAlgorithm::parse(&reader.string()?).map_err(|_| DecodeError::Invalid("hashing algorithm"))?,
        hash: reader.bytes()?.to_vec(),
    })
}

fn write_permission<'w>(writer: &'w mut Writer, permission: &Permission) -> &'w mut Writer {
    writer.string(&permission.user).string(&permission.vhost);
    permission.patterns.iter().fold(writer, |writer, pattern| writer.string(pattern.as_str()))
}

fn read_permission(reader: &mut Reader) -> Result<Permission, DecodeError> {
    let (user, vhost) = (reader.string()?, reader.string()?);
    Permission::new(&user, &vhost, [&reader.string()?, &reader.string()?, &reader.string()?])
        .map_err(|_| DecodeError::Invalid("pattern of a permission"))
}

impl Command {
    /// Appends the command to `writer`.
    ///
    /// # Panics
    /// If a field table cannot be written in AMQP. Every table that was read from a frame can.
    pub fn encode<'w>(&self, writer: &'w mut Writer) -> &'w mut Writer {
        match self {
            Command::AddVirtualHost(name) => writer.u8(0).string(name),
            Command::DeleteVirtualHost(name) => writer.u8(20).string(name),
            Command::SetUser(user) => write_user(writer.u8(21), user),
            Command::DeleteUser(name) => writer.u8(22).string(name),
            Command::SetPermission(permission) => write_permission(writer.u8(23), permission),
            Command::ClearPermission { user, vhost } => writer.u8(24).string(user).string(vhost),
            Command::DeclareExchange(exchange) => write_exchange(writer.u8(1), exchange),
            Command::DeleteExchange { vhost, name, if_unused } => {
                writer.u8(2).string(vhost).string(name).bool(*if_unused)
            }
            Command::DeclareQueue(queue) => write_queue(writer.u8(3), queue),
            Command::DeleteQueue { id, reason } => writer.u8(4).u64(*id).u8(variant_index(&DELETE_REASONS, *reason)),
            Command::DeleteTransientQueues { node, except_incarnation } => {
                writer.u8(5).u32(*node).option(*except_incarnation, Writer::u64)
            }
            Command::Bind(binding) => write_binding(writer.u8(6), binding),
            Command::Unbind(binding) => write_binding(writer.u8(7), binding),
            Command::SetPolicy(policy) => write_policy(writer.u8(8), policy),
            Command::ClearPolicy { vhost, name } => writer.u8(9).string(vhost).string(name),
            Command::SetOperatorPolicy(policy) => write_policy(writer.u8(10), policy),
            Command::ClearOperatorPolicy { vhost, name } => writer.u8(11).string(vhost).string(name),
            Command::SetDefaultQueueKind { vhost, kind } => {
                writer.u8(12).string(vhost).option(kind.map(|kind| variant_index(&QUEUE_KINDS, kind)), Writer::u8)
            }
        }
    }

    /// Reads one command.
    pub fn decode(reader: &mut Reader) -> Result<Command, DecodeError> {
        Ok(match reader.u8()? {
            0 => Command::AddVirtualHost(reader.string()?),
            1 => Command::DeclareExchange(read_exchange(reader)?),
            2 => Command::DeleteExchange { vhost: reader.string()?, name: reader.string()?, if_unused: reader.bool()? },
            3 => Command::DeclareQueue(read_queue(reader)?),
            4 => Command::DeleteQueue { id: reader.u64()?, reason: read_variant(reader, &DELETE_REASONS, "reason")? },
            5 => {
                Command::DeleteTransientQueues { node: reader.u32()?, except_incarnation: reader.option(Reader::u64)? }
            }
            6 => Command::Bind(read_binding(reader)?),
            7 => Command::Unbind(read_binding(reader)?),
            8 => Command::SetPolicy(read_policy(reader)?),
            9 => Command::ClearPolicy { vhost: reader.string()?, name: reader.string()? },
            10 => Command::SetOperatorPolicy(read_policy(reader)?),
            11 => Command::ClearOperatorPolicy { vhost: reader.string()?, name: reader.string()? },
            12 => Command::SetDefaultQueueKind {
                vhost: reader.string()?,
                kind: reader.option(|reader| read_variant(reader, &QUEUE_KINDS, "queue type"))?,
            },
            20 => Command::DeleteVirtualHost(reader.string()?),
            21 => Command::SetUser(read_user(reader)?),
            22 => Command::DeleteUser(reader.string()?),
            23 => Command::SetPermission(read_permission(reader)?),
            24 => Command::ClearPermission { user: reader.string()?, vhost: reader.string()? },
            _ => return Err(DecodeError::Invalid("type of a metadata command")),
        })
    }
}

impl Metadata {
    /// Encodes the whole state, as the commands that rebuild it.
    pub fn snapshot(&self) -> Bytes {
        let mut commands = Vec::new();
        for vhost in self.vhosts() {
            commands.push(Command::AddVirtualHost(vhost.name().to_owned()));
            let declared = vhost.exchanges().filter(|exchange| !exchange.name.is_empty());
            commands.extend(declared.cloned().map(Command::DeclareExchange));
            commands.extend(vhost.queues.values().map(|queue| Command::DeclareQueue(Queue::clone(queue))));
            commands.extend(vhost.bindings().cloned().map(Command::Bind));
            for kind in PolicyKind::ALL {
                commands.extend(vhost.policies(kind).map(|policy| Command::set_policy(kind, policy.clone())));
            }
            if let kind @ Some(_) = vhost.default_queue_kind() {
                commands.push(Command::SetDefaultQueueKind { vhost: vhost.name().to_owned(), kind });
            }
        }
        commands.extend(self.vhost(DEFAULT_VHOST).is_none().then(|| Command::DeleteVirtualHost(DEFAULT_VHOST.into())));
        commands.extend(self.accounts.commands());
        Writer::new().u8(SNAPSHOT_VERSION).list(commands.iter(), |writer, command| command.encode(writer)).finish()
    }

    /// Decodes the result of [`Metadata::snapshot`].
    pub fn restore(snapshot: Bytes) -> Result<Metadata, DecodeError> {
        let mut reader = Reader::new(snapshot);
        if reader.u8()? != SNAPSHOT_VERSION {
            return Err(DecodeError::Invalid("version of a metadata snapshot"));
        }
        let mut metadata = Metadata::new();
        for command in reader.list(Command::decode)? {
            let index = match &command {
                Command::DeclareQueue(queue) if metadata.queue(queue.id).is_some() => {
                    return Err(DecodeError::Invalid("queue id in a metadata snapshot"));
                }
                Command::DeclareQueue(queue) => queue.id,
                _ => 0,
            };
            metadata.apply(index, command).result.map_err(|_| DecodeError::Invalid("entity in a metadata snapshot"))?;
        }
        reader.finish().map(|()| metadata)
    }
}
