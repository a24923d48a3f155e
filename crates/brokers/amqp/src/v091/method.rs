//! The methods of AMQP 0-9-1, with RabbitMQ's extensions. The enum and its codec follow from one table.

use amq_protocol_types::{FieldTable, LongString, ShortString};

use super::field::{Field, Reader, Writer};

/// A class id and a method id, such as (60, 40) for `basic.publish`.
pub type MethodId = (u16, u16);

macro_rules! methods {
    ($(($class:literal, $method:literal) $label:literal $name:ident $({ $($field:ident: $type:ty),* })?;)*) => {
        /// A method with its arguments. `ticket`, `insist`, `out_of_band` and the like are reserved fields without a meaning.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Method {$(
            #[doc = concat!("Class ", $class, ", method ", $method, ".")]
            $name $({ $(#[doc = concat!("The specification's `", stringify!($field), "`.")] $field: $type),* })?,
        )*}

        impl Method {
            /// The method's ids on the wire.
            pub fn id(&self) -> MethodId {
                match self { $(Method::$name { .. } => ($class, $method),)* }
            }

            /// The specification's name of the method, such as `basic.publish`.
            pub fn name(&self) -> &'static str {
                match self { $(Method::$name { .. } => $label,)* }
            }

            pub(super) fn name_of(id: MethodId) -> Option<&'static str> {
                match id { $(($class, $method) => Some($label),)* _ => None }
            }

            pub(super) fn is_known(id: MethodId) -> bool {
                matches!(id, $(($class, $method))|*)
            }

            /// Reads the arguments of the method `id`. Returns `None` if they are invalid or the method is unknown.
            pub(super) fn read(id: MethodId, reader: &mut Reader<'_>) -> Option<Method> {
                match id {
                    $(($class, $method) => Some(Method::$name $({ $($field: Field::read(reader)?),* })?),)*
                    _ => None,
                }
            }

            pub(super) fn write(&self, writer: &mut Writer) {
                let (class, method) = self.id();
                class.write(writer);
                method.write(writer);
                match self { $(Method::$name $({ $($field),* })? => { $($($field.write(writer);)*)? })* }
            }
        }
    };
}

methods! {
    (10, 10) "connection.start" ConnectionStart { version_major: u8, version_minor: u8, server_properties: FieldTable, mechanisms: LongString, locales: LongString };
    (10, 11) "connection.start-ok" ConnectionStartOk { client_properties: FieldTable, mechanism: ShortString, response: LongString, locale: ShortString };
    (10, 20) "connection.secure" ConnectionSecure { challenge: LongString };
    (10, 21) "connection.secure-ok" ConnectionSecureOk { response: LongString };
    (10, 30) "connection.tune" ConnectionTune { channel_max: u16, frame_max: u32, heartbeat: u16 };
    (10, 31) "connection.tune-ok" ConnectionTuneOk { channel_max: u16, frame_max: u32, heartbeat: u16 };
    (10, 40) "connection.open" ConnectionOpen { virtual_host: ShortString, capabilities: ShortString, insist: bool };
    (10, 41) "connection.open-ok" ConnectionOpenOk { known_hosts: ShortString };
    (10, 50) "connection.close" ConnectionClose { reply_code: u16, reply_text: ShortString, class_id: u16, method_id: u16 };
    (10, 51) "connection.close-ok" ConnectionCloseOk;
    (10, 60) "connection.blocked" ConnectionBlocked { reason: ShortString };
    (10, 61) "connection.unblocked" ConnectionUnblocked;
    (10, 70) "connection.update-secret" ConnectionUpdateSecret { new_secret: LongString, reason: ShortString };
    (10, 71) "connection.update-secret-ok" ConnectionUpdateSecretOk;
    (20, 10) "channel.open" ChannelOpen { out_of_band: ShortString };
    (20, 11) "channel.open-ok" ChannelOpenOk { channel_id: LongString };
    (20, 20) "channel.flow" ChannelFlow { active: bool };
    (20, 21) "channel.flow-ok" ChannelFlowOk { active: bool };
    (20, 40) "channel.close" ChannelClose { reply_code: u16, reply_text: ShortString, class_id: u16, method_id: u16 };
    (20, 41) "channel.close-ok" ChannelCloseOk;
    (40, 10) "exchange.declare" ExchangeDeclare { ticket: u16, exchange: ShortString, exchange_type: ShortString, passive: bool, durable: bool, auto_delete: bool, internal: bool, nowait: bool, arguments: FieldTable };
    (40, 11) "exchange.declare-ok" ExchangeDeclareOk;
    (40, 20) "exchange.delete" ExchangeDelete { ticket: u16, exchange: ShortString, if_unused: bool, nowait: bool };
    (40, 21) "exchange.delete-ok" ExchangeDeleteOk;
    (40, 30) "exchange.bind" ExchangeBind { ticket: u16, destination: ShortString, source: ShortString, routing_key: ShortString, nowait: bool, arguments: FieldTable };
    (40, 31) "exchange.bind-ok" ExchangeBindOk;
    (40, 40) "exchange.unbind" ExchangeUnbind { ticket: u16, destination: ShortString, source: ShortString, routing_key: ShortString, nowait: bool, arguments: FieldTable };
    (40, 51) "exchange.unbind-ok" ExchangeUnbindOk;
    (50, 10) "queue.declare" QueueDeclare { ticket: u16, queue: ShortString, passive: bool, durable: bool, exclusive: bool, auto_delete: bool, nowait: bool, arguments: FieldTable };
    (50, 11) "queue.declare-ok" QueueDeclareOk { queue: ShortString, message_count: u32, consumer_count: u32 };
    (50, 20) "queue.bind" QueueBind { ticket: u16, queue: ShortString, exchange: ShortString, routing_key: ShortString, nowait: bool, arguments: FieldTable };
    (50, 21) "queue.bind-ok" QueueBindOk;
    (50, 30) "queue.purge" QueuePurge { ticket: u16, queue: ShortString, nowait: bool };
    (50, 31) "queue.purge-ok" QueuePurgeOk { message_count: u32 };
    (50, 40) "queue.delete" QueueDelete { ticket: u16, queue: ShortString, if_unused: bool, if_empty: bool, nowait: bool };
    (50, 41) "queue.delete-ok" QueueDeleteOk { message_count: u32 };
    (50, 50) "queue.unbind" QueueUnbind { ticket: u16, queue: ShortString, exchange: ShortString, routing_key: ShortString, arguments: FieldTable };
    (50, 51) "queue.unbind-ok" QueueUnbindOk;
    (60, 10) "basic.qos" BasicQos { prefetch_size: u32, prefetch_count: u16, global_qos: bool };
    (60, 11) "basic.qos-ok" BasicQosOk;
    (60, 20) "basic.consume" BasicConsume { ticket: u16, queue: ShortString, consumer_tag: ShortString, no_local: bool, no_ack: bool, exclusive: bool, nowait: bool, arguments: FieldTable };
    (60, 21) "basic.consume-ok" BasicConsumeOk { consumer_tag: ShortString };
    (60, 30) "basic.cancel" BasicCancel { consumer_tag: ShortString, nowait: bool };
    (60, 31) "basic.cancel-ok" BasicCancelOk { consumer_tag: ShortString };
    (60, 40) "basic.publish" BasicPublish { ticket: u16, exchange: ShortString, routing_key: ShortString, mandatory: bool, immediate: bool };
    (60, 50) "basic.return" BasicReturn { reply_code: u16, reply_text: ShortString, exchange: ShortString, routing_key: ShortString };
    (60, 60) "basic.deliver" BasicDeliver { consumer_tag: ShortString, delivery_tag: u64, redelivered: bool, exchange: ShortString, routing_key: ShortString };
    (60, 70) "basic.get" BasicGet { ticket: u16, queue: ShortString, no_ack: bool };
    (60, 71) "basic.get-ok" BasicGetOk { delivery_tag: u64, redelivered: bool, exchange: ShortString, routing_key: ShortString, message_count: u32 };
    (60, 72) "basic.get-empty" BasicGetEmpty { cluster_id: ShortString };
    (60, 80) "basic.ack" BasicAck { delivery_tag: u64, multiple: bool };
    (60, 90) "basic.reject" BasicReject { delivery_tag: u64, requeue: bool };
    (60, 100) "basic.recover-async" BasicRecoverAsync { requeue: bool };
    (60, 110) "basic.recover" BasicRecover { requeue: bool };
    (60, 111) "basic.recover-ok" BasicRecoverOk;
    (60, 120) "basic.nack" BasicNack { delivery_tag: u64, multiple: bool, requeue: bool };
    (85, 10) "confirm.select" ConfirmSelect { nowait: bool };
    (85, 11) "confirm.select-ok" ConfirmSelectOk;
    (90, 10) "tx.select" TxSelect;
    (90, 11) "tx.select-ok" TxSelectOk;
    (90, 20) "tx.commit" TxCommit;
    (90, 21) "tx.commit-ok" TxCommitOk;
    (90, 30) "tx.rollback" TxRollback;
    (90, 31) "tx.rollback-ok" TxRollbackOk;
}

impl Method {
    /// Whether a content header and a body follow the method.
    pub fn has_content(&self) -> bool {
        matches!(
            self,
            Method::BasicPublish { .. }
                | Method::BasicReturn { .. }
                | Method::BasicDeliver { .. }
                | Method::BasicGetOk { .. }
        )
    }
}
