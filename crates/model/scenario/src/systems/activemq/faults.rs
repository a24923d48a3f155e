//! Describes what faults do to an ActiveMQ cluster, for `odradek explain`.

use plan::FaultType;

/// The faults whose general description does not tell their effect on ActiveMQ.
#[rustfmt::skip] // one row per line
const EFFECTS: &[(&[FaultType], &str)] = &[
    (&[FaultType::Crash], "The end of the primary's process releases the lock, and a standby takes over at its next try. Messages that are not persistent are lost. While the store is down, the primary waits for it."),
    (&[FaultType::Shutdown, FaultType::RollingRestart], "A primary closes its connections and releases the lock, and a standby takes over at its next try."),
    (&[FaultType::PowerLoss], "The store keeps the lock for a primary that lost power, until that broker starts again or the lease of 90s ends."),
    (&[FaultType::Pause], "A frozen primary keeps the lock, so no standby takes over."),
    (&[FaultType::Partition, FaultType::Isolate], "A primary that is cut off from its clients keeps the lock. One that is cut off from the store loses it after the lease of 90s."),
    (&[FaultType::AddMember, FaultType::RemoveMember, FaultType::SlowConsumer], "The fault takes any consumer. A new node of a consumer of topics has new subscriptions."),
    (&[FaultType::Hold], "`api` is a performative of AMQP 1.0: open, begin, attach, flow, transfer or disposition. A program sends Message, MessageAck and TransactionInfo in OpenWire, and gets MessageDispatch and Response; in STOMP it sends SEND, ACK and COMMIT, and gets MESSAGE and RECEIPT. `from` are clients and `to` are brokers; response = true selects the frames that brokers send. From brokers to `store`, `api` is Acquire, Read or Write, or with response = true Granted or Done."),
    (&[FaultType::SlowDisk, FaultType::StallDisk], "Only `store` keeps data on its disk. Persistent messages wait for it."),
    (&[FaultType::FullDisk], "Only `store` keeps data on its disk. While it is full, the primary rejects persistent messages."),
    (&[FaultType::DiskError], "Only `store` keeps data on its disk. A primary exits at its first error."),
];

/// The effect of a fault on ActiveMQ, or the reason why it is refused. `None` if its general description holds.
pub(crate) fn describe(fault_type: FaultType) -> Option<String> {
    let refusal = plan::System::ActiveMq.catalogue().refused_faults.iter().find(|(refused, _)| *refused == fault_type);
    let effect = || EFFECTS.iter().find(|(kinds, _)| kinds.contains(&fault_type)).map(|(_, effect)| (*effect).into());
    refusal.map(|(_, reason)| format!("Not available: {reason}.")).or_else(effect)
}
