//! Describes how records travel from producers to consumers on one kind of broker, and in which words. Nothing here needs a run.

use judge::FateRow;
pub use judge::service_of;
use plan::{Consumer, Plan, Producer};
use trace::Name;

use crate::services::failing;

/// The phrases that one kind of broker puts into the harness's sentences. Single words are in [`plan::Terms`].
pub struct Wording {
    /// The thing whose consumers share its records, such as `group`.
    pub subscription: &'static str,
    /// The setting with which a producer waits for no response, such as `acks=0`.
    pub unacknowledged: &'static str,
    /// The things for which a producer may wait, as the end of `A node can wait`.
    pub producer_waits: &'static str,
    /// The label of the records that producers gave up on.
    pub failed_writes: &'static str,
    /// The label of the writes that brokers refused.
    pub refused_writes: &'static str,
    /// The header of the records that a consumer got more than once.
    pub received_again: &'static str,
    /// Whether each producer has a row of latencies below those of the topics or queues.
    pub lists_producer_latencies: bool,
}

/// The routes and the terms of one kind of broker. No method is called for each record.
pub trait Topology {
    /// The phrases for the harness's sentences.
    fn wording(&self) -> &'static Wording;

    /// Whether the final read stops the services first, as a read that removes messages must.
    fn stops_services_for_final_read(&self) -> bool;

    /// Whether the oracles' final checks can explain a failed setup. Otherwise they would only repeat its error.
    fn is_judged_after_failed_setup(&self) -> bool;

    /// The topics or queues that get a producer's records.
    fn destinations<'p>(&self, plan: &'p Plan, producer: &'p Producer) -> Vec<&'p str>;

    /// The topic or queue that the producer names as its destination, if it names one.
    fn named_destination<'p>(&self, producer: &'p Producer) -> Option<&'p str>;

    /// See [`RunRecord::hops`](outcome::RunRecord::hops).
    fn hops(&self, plan: &Plan, producer: &Producer) -> u32;

    /// Whether the consumer waits for the ends of transactions.
    fn reads_committed(&self, _consumer: &Consumer) -> bool {
        false
    }

    /// The name of the row's subscription; see [`Wording::subscription`].
    fn subscription(&self, row: &FateRow) -> Name;

    /// Whether the consumer shares the row's subscription.
    fn is_subscriber(&self, plan: &Plan, consumer: &Consumer, row: &FateRow) -> bool;

    /// Whether a service reads the row's records. A queue for dead letters has a row too.
    fn is_consumed(&self, plan: &Plan, row: &FateRow) -> bool;
}

/// The nodes of a group such as `brokers`, or of a service. Empty if the plan has no such group.
pub fn nodes_of(plan: &Plan, group: &str) -> Vec<Name> {
    plan.group(group).iter().flatten().map(Name::from).collect()
}

/// Whether the service is in the row's group, and reads its topic. A program may read topics that it does not declare.
pub fn is_reading_member(plan: &Plan, service: &Consumer, row: &FateRow) -> bool {
    let reads = || plan.program(&service.name).is_some() || failing::sources(service).contains(&row.topic);
    row.is_group && service.group.as_deref() == Some(row.reader.as_str()) && reads()
}
