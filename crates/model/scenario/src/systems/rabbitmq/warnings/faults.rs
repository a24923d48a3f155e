//! Warns about faults that hit nothing, or from which the cluster has too little time to recover.

use plan::{Duration, Fault, FaultType, Plan, Problem, QueueType, Selector, Trigger};

use crate::lint::faults::duration;
use crate::lint::warnings::Warnings;

pub(crate) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    // An optional fault is allowed to have no effect, as drawn faults often do.
    for fault in plan.faults.iter().filter(|fault| !fault.optional) {
        for problem in [no_follower, short_settle].iter().filter_map(|check| check(plan, fault)) {
            warnings.add(&[format!("fault.{}", fault.id)], problem);
        }
    }
}

fn no_follower(plan: &Plan, fault: &Fault) -> Option<Problem> {
    let mut classic = None;
    let (targets, other_side) = fault.kind.selectors();
    for selector in [targets].into_iter().chain(other_side) {
        selector.walk(&mut |part| {
            if let Selector::QueueFollower(name) = part {
                classic = classic.or(plan.queueing().queue(name).filter(|it| it.queue_type == QueueType::Classic));
            }
        });
    }
    classic.map(|queue| {
        let message = format!("the classic queue `{}` has no follower, so the selector finds no node", queue.name);
        Problem::with_help(message, format!("write `leader({})`, or a broker's name", plan::quote_name(&queue.name)))
    })
}

/// After a partition of about one net tick, a connection may stay silent until TCP retransmits or the tick closes it.
/// After a longer one, all connections are closed, and the nodes connect again within seconds.
fn short_settle(plan: &Plan, fault: &Fault) -> Option<Problem> {
    let is_cut = matches!(fault.kind.fault_type(), FaultType::Partition | FaultType::Isolate);
    let (true, Trigger::At(at)) = (is_cut, &fault.trigger) else { return None };
    let (lasts, _) = duration(plan, fault)?;
    let tick = plan::rabbitmq::net_ticktime(plan);
    let remaining = Duration::from_nanos(plan.phases.chaos.plus(plan.phases.settle).nanos() - at.plus(lasts).nanos());
    let is_near_tick = (tick.nanos() / 4 * 3..=tick.nanos() / 4 * 5).contains(&lasts.nanos());
    (is_near_tick && remaining < tick).then(|| {
        let name = fault.kind.name();
        let message = format!(
            "{name} lasts {lasts} and the run ends {remaining} later, but net_ticktime is {tick}: the cluster may not have recovered"
        );
        Problem::with_help(message, format!("write settle = \"{tick}\" or more in [phases]"))
    })
}
