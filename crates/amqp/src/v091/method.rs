//! The methods of AMQP 0-9-1, with RabbitMQ's extensions. The enum and its codec follow from one table.

use amq_protocol_types::{FieldTable, LongString, ShortString};

use super::field::{Field, Reader, Writer};

/// A class id and a method id, such as (60, 40) for `basic.publish`.
pub type MethodId = (u16, u16);

macro_rules! methods {
    ($(($class:literal, $method:literal) $name:ident $({ $($field:ident: $type:ty),* })?;)*) => {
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
    (10, 10) ConnectionStart { version_major: u8, version_minor: u8, server_properties: FieldTable, mechanisms: LongString, locales: LongString };
    (10, 11) ConnectionStartOk { client_properties: FieldTable, mechanism: ShortString, response: LongString, locale: ShortString };
    (10, 20) ConnectionSecure { challenge: LongString };
    (10, 21) ConnectionSecureOk { response: LongString };
    (10, 30) ConnectionTune { channel_max: u16, frame_max: u32, heartbeat: u16 };
    (10, 31) ConnectionTuneOk { channel_max: u16, frame_max: u32, heartbeat: u16 };
    (10, 40) ConnectionOpen { virtual_host: ShortString, capabilities: ShortString, insist: bool };
    (10, 41) ConnectionOpenOk { known_hosts: ShortString };
    (10, 50) ConnectionClose { reply_code: u16, reply_text: ShortString, class_id: u16, method_id: u16 };
    (10, 51) ConnectionCloseOk;
    (10, 60) ConnectionBlocked { reason: ShortString };
    (10, 61) ConnectionUnblocked;
    (10, 70) ConnectionUpdateSecret { new_secret: LongString, reason: ShortString };
    (10, 71) ConnectionUpdateSecretOk;
    (20, 10) ChannelOpen { out_of_band: ShortString };
    (20, 11) ChannelOpenOk { channel_id: LongString };
    (20, 20) ChannelFlow { active: bool };
    (20, 21) ChannelFlowOk { active: bool };
    (20, 40) ChannelClose { reply_code: u16, reply_text: ShortString, class_id: u16, method_id: u16 };
    (20, 41) ChannelCloseOk;
    (40, 10) ExchangeDeclare { ticket: u16, exchange: ShortString, exchange_type: ShortString, passive: bool, durable: bool, auto_delete: bool, internal: bool, nowait: bool, arguments: FieldTable };
    (40, 11) ExchangeDeclareOk;
    (40, 20) ExchangeDelete { ticket: u16, exchange: ShortString, if_unused: bool, nowait: bool };
    (40, 21) ExchangeDeleteOk;
    (40, 30) ExchangeBind { ticket: u16, destination: ShortString, source: ShortString, routing_key: ShortString, nowait: bool, arguments: FieldTable };
    (40, 31) ExchangeBindOk;
    (40, 40) ExchangeUnbind { ticket: u16, destination: ShortString, source: ShortString, routing_key: ShortString, nowait: bool, arguments: FieldTable };
    (40, 51) ExchangeUnbindOk;
    (50, 10) QueueDeclare { ticket: u16, queue: ShortString, passive: bool, durable: bool, exclusive: bool, auto_delete: bool, nowait: bool, arguments: FieldTable };
    (50, 11) QueueDeclareOk { queue: ShortString, message_count: u32, consumer_count: u32 };
    (50, 20) QueueBind { ticket: u16, queue: ShortString, exchange: ShortString, routing_key: ShortString, nowait: bool, arguments: FieldTable };
    (50, 21) QueueBindOk;
    (50, 30) QueuePurge { ticket: u16, queue: ShortString, nowait: bool };
    (50, 31) QueuePurgeOk { message_count: u32 };
    (50, 40) QueueDelete { ticket: u16, queue: ShortString, if_unused: bool, if_empty: bool, nowait: bool };
    (50, 41) QueueDeleteOk { message_count: u32 };
    (50, 50) QueueUnbind { ticket: u16, queue: ShortString, exchange: ShortString, routing_key: ShortString, arguments: FieldTable };
    (50, 51) QueueUnbindOk;
    (60, 10) BasicQos { prefetch_size: u32, prefetch_count: u16, global_qos: bool };
    (60, 11) BasicQosOk;
    (60, 20) BasicConsume { ticket: u16, queue: ShortString, consumer_tag: ShortString, no_local: bool, no_ack: bool, exclusive: bool, nowait: bool, arguments: FieldTable };
    (60, 21) BasicConsumeOk { consumer_tag: ShortString };
    (60, 30) BasicCancel { consumer_tag: ShortString, nowait: bool };
    (60, 31) BasicCancelOk { consumer_tag: ShortString };
    (60, 40) BasicPublish { ticket: u16, exchange: ShortString, routing_key: ShortString, mandatory: bool, immediate: bool };
    (60, 50) BasicReturn { reply_code: u16, reply_text: ShortString, exchange: ShortString, routing_key: ShortString };
    (60, 60) BasicDeliver { consumer_tag: ShortString, delivery_tag: u64, redelivered: bool, exchange: ShortString, routing_key: ShortString };
    (60, 70) BasicGet { ticket: u16, queue: ShortString, no_ack: bool };
    (60, 71) BasicGetOk { delivery_tag: u64, redelivered: bool, exchange: ShortString, routing_key: ShortString, message_count: u32 };
    (60, 72) BasicGetEmpty { cluster_id: ShortString };
    (60, 80) BasicAck { delivery_tag: u64, multiple: bool };
    (60, 90) BasicReject { delivery_tag: u64, requeue: bool };
    (60, 100) BasicRecoverAsync { requeue: bool };
    (60, 110) BasicRecover { requeue: bool };
    (60, 111) BasicRecoverOk;
    (60, 120) BasicNack { delivery_tag: u64, multiple: bool, requeue: bool };
    (85, 10) ConfirmSelect { nowait: bool };
    (85, 11) ConfirmSelectOk;
    (90, 10) TxSelect;
    (90, 11) TxSelectOk;
    (90, 20) TxCommit;
    (90, 21) TxCommitOk;
    (90, 30) TxRollback;
    (90, 31) TxRollbackOk;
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
