//! Derives the components of a run from its plan. A new kind of component is added here.

use harness::component::Components;
use harness::judge::Marks;
use judge::Summary;
use outcome::RunRecord;
use plan::{Plan, System};
use queue_harness::marks::MarkDetector;
use state::ClusterState;
use trace::{Event, EventId};

/// Returns the components for one run of `plan`.
pub(crate) fn components(plan: &Plan) -> Components {
    let of_cluster = match plan.system {
        _ if !plan.has_cluster() => Vec::new(),
        System::Kafka => kafka_harness::components(plan),
        System::RabbitMq => rabbitmq_harness::components(plan),
        System::ActiveMq => activemq_harness::components(plan),
    };
    of_cluster.into_iter().chain(program_harness::components(plan)).collect()
}

/// Renders the tables of topics, producers, consumers, latencies, errors, groups, fates, oracles and violations.
pub fn tables(record: &RunRecord, summary: &Summary) -> String {
    // A record does not name its system.
    let reporter = if summary.queues.is_empty() { kafka_harness::reporter() } else { rabbitmq_harness::reporter() };
    harness::conclude::tables::render(&*reporter, record, summary)
}

/// The first event that reached `mark` in a full trace.
pub fn first_mark(events: &[Event], mark: &str) -> Option<EventId> {
    // Events do not name their system either. ActiveMQ's detector includes that of any other queue broker.
    let (mut of_kafka, mut of_queues) =
        (kafka_harness::MarkDetector::default(), activemq_harness::ActiveMqMarks::default());
    let (mut state, mut marks) = (ClusterState::default(), Marks::default());
    events.iter().find_map(|event| {
        marks.observe(event);
        of_kafka.observe(event, &state, &mut marks);
        of_queues.mark(event, &state).into_iter().for_each(|mark| marks.reach(mark, event.id));
        state.apply(event);
        marks.first(mark)
    })
}
