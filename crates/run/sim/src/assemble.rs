//! Derives the components of a run from its plan. A new kind of component is added here.

use std::rc::Rc;

use harness::component::{Component, Components};
use harness::conclude::{Reporter, WithoutCluster};
use harness::judge::Marks;
use plan::{Plan, System};
use queue_harness::marks::MarkDetector;
use state::ClusterState;
use trace::{Event, EventId};

/// The entry points of a broker's harness.
struct BrokerHarness {
    components: fn(&Plan) -> Vec<Rc<dyn Component>>,
    reporter: fn() -> Box<dyn Reporter>,
}

fn harness_of(system: System) -> BrokerHarness {
    match system {
        System::Kafka => BrokerHarness { components: kafka_harness::components, reporter: kafka_harness::reporter },
        System::RabbitMq => {
            BrokerHarness { components: rabbitmq_harness::components, reporter: rabbitmq_harness::reporter }
        }
        System::ActiveMq => {
            BrokerHarness { components: activemq_harness::components, reporter: activemq_harness::reporter }
        }
    }
}

/// Returns the components for one run of `plan`.
pub(crate) fn components(plan: &Plan) -> Components {
    let of_cluster = if plan.has_cluster() { (harness_of(plan.system()).components)(plan) } else { Vec::new() };
    of_cluster.into_iter().chain(program_harness::components(plan)).collect()
}

/// The source of the tables of a run on this system.
pub(crate) fn reporter(system: Option<System>) -> Box<dyn Reporter> {
    match system {
        None => Box::new(WithoutCluster),
        Some(system) => (harness_of(system).reporter)(),
    }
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
