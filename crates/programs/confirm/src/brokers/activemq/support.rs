//! Lists the parts of a plan that real ActiveMQ over a local folder cannot follow.

use plan::{ActiveMqClient, Fault, FaultKind, Plan, STORE_NODE, Selector};
use trace::{BrokerList, Event, EventKind};

use super::release::ActiveMq;
use crate::error::ConfirmError;
use crate::plan::{Obstacle, may_select};

const NO_STORE_NODE: &str = "the real brokers share a local folder, which cannot fail or be cut off";

/// The time of Linux's fifth retransmission, in nanoseconds. The sixth is at 12.6 s, which exceeds the tolerance for times.
const SHORT_CUT: u64 = 6_200_000_000;

/// Checks that events can list the plan's brokers.
///
/// # Errors
/// If there are too many.
pub fn check(plan: &Plan) -> Result<(), ConfirmError> {
    match BrokerList::CAPACITY {
        limit if plan.machines().brokers as usize > limit => Err(ConfirmError::Mismatch(format!(
            "a real run can have at most {limit} ActiveMQ brokers: lower cluster.brokers"
        ))),
        _ => Ok(()),
    }
}

/// The reason why a fault needs the store to be a machine of its own, if it does.
pub fn unsupported_reason(plan: &Plan, kind: &FaultKind) -> Option<&'static str> {
    let selects_store = |selector: &Selector| may_select(plan, selector, "store");
    match kind {
        FaultKind::Isolate { node, except: Some(except), .. }
            if !selects_store(node) && always_selects_store(except) =>
        {
            None
        }
        FaultKind::Isolate { node, .. } if !selects_store(node) && is_client(plan, node) => None,
        FaultKind::Isolate { node, .. } if !selects_store(node) => Some(
            "a real broker cannot be cut off from the local folder of the store; except = \"store\" can be compared",
        ),
        FaultKind::Swizzle { nodes, .. } if !is_client(plan, nodes) => Some(NO_STORE_NODE),
        FaultKind::PowerLoss { node, .. } if may_select(plan, node, "brokers") => Some(
            "a local folder frees the lock at once, and a file server only after its lease; `crash` can be compared",
        ),
        _ => {
            let (first, second) = kind.selectors();
            (selects_store(first) || second.is_some_and(selects_store)).then_some(NO_STORE_NODE)
        }
    }
}

fn is_client(plan: &Plan, selector: &Selector) -> bool {
    !may_select(plan, selector, "brokers") && !may_select(plan, selector, "store")
}

fn always_selects_store(selector: &Selector) -> bool {
    match selector {
        Selector::Node(name) => name == STORE_NODE,
        Selector::Group(name) => name == "store",
        Selector::List(parts) => parts.iter().any(always_selects_store),
        _ => false,
    }
}

/// The cuts that were long enough for TCP's timers to matter. The services of a real run have no network namespace, so their frames are
/// held back rather than dropped.
pub fn long_cuts(plan: &Plan, simulated: &[Event]) -> Vec<Obstacle> {
    let is_long_cut = |it: &&Fault| {
        use FaultKind::{Flap, Isolate, Partition, Swizzle};
        matches!(it.kind, Partition { .. } | Isolate { .. } | Flap { .. } | Swizzle { .. })
            && duration(&it.id, simulated).is_some_and(|it| it > SHORT_CUT)
    };
    let reason = "the simulated TCP waits longer and longer during a cut, while the real run resumes as soon as it ends, and \
        breaks a connection after 15 s; a cut of up to 6 s is alike in both";
    let obstacle = |it: &Fault| Obstacle::new(format!("fault {} ({})", it.id, it.kind.name()), reason);
    plan.faults.iter().filter(is_long_cut).map(obstacle).collect()
}

/// The nanoseconds from the beginning of a fault to its end, or to that of the run.
fn duration(id: &str, events: &[Event]) -> Option<u64> {
    let began =
        events.iter().find(|it| matches!(it.kind, EventKind::FaultBegan { fault, .. } if fault.as_str() == id))?;
    let ended = events.iter().rfind(|it| matches!(it.kind, EventKind::FaultEnded { fault } if fault.as_str() == id));
    Some(ended.or(events.last())?.at - began.at)
}

/// Changes the plan to one that the release can run, and returns the parts that are left out.
pub fn adapt(plan: &mut Plan, release: &ActiveMq) -> Vec<Obstacle> {
    let (mut obstacles, planned) = (Vec::new(), &plan.queueing().version);
    if !release.version.starts_with(&format!("{planned}.")) {
        let reason = format!("the simulated brokers behave like {planned}: name such a release with --activemq DIR");
        obstacles.push(Obstacle::new(format!("version {}", release.version), reason));
    }
    let mut replaced: Vec<_> = plan.activemq_clients().filter(|(_, client)| *client != ActiveMqClient::Amqp).collect();
    replaced.sort_by_key(|(service, client)| (client.is_native(), *service));
    for (service, client) in replaced {
        let reason = if client.is_native() {
            "the services reach the real brokers through their port for AMQP; the real run has client = \"amqp\""
        } else {
            "the Java client's audits need OpenWire, which the services do not speak; the real run has client = \"amqp\""
        };
        obstacles.push(Obstacle::new(format!("client = \"{}\" of {service}", client.name()), reason));
    }
    plan.producers.iter_mut().for_each(|producer| producer.activemq_client = ActiveMqClient::Amqp);
    plan.consumers.iter_mut().for_each(|consumer| consumer.activemq_client = ActiveMqClient::Amqp);
    obstacles
}
