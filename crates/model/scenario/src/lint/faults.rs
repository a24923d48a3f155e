//! Examines faults in ways that do not depend on the kind of broker.

use plan::{Duration, Fault, FaultKind, Plan, Problem, Trigger};

use super::warnings::Warnings;

/// Reports each drift above 50%, the maximum of a simulated clock.
pub(super) fn check_drifts(plan: &Plan, warnings: &mut Warnings<'_>) {
    for fault in plan.faults.iter().filter(|fault| !fault.optional) {
        if let FaultKind::Clock { drift, .. } = fault.kind
            && drift.0 > 500_000
        {
            let problem = Problem::with_help(format!("a drift of {drift} is applied as 50%"), "use `jump` for more");
            warnings.add_unapplied(&[format!("fault.{}", fault.id)], problem);
        }
    }
}

/// The fault's maximum duration, and whether settle ends it. `None` if the duration is not known before the run.
pub(crate) fn duration(plan: &Plan, fault: &Fault) -> Option<(Duration, bool)> {
    let chaos_remaining = match fault.trigger {
        Trigger::At(at) => Some(Duration::from_nanos(plan.phases.chaos.nanos().saturating_sub(at.nanos()))),
        Trigger::When { .. } => None,
    };
    match (fault.kind.lasts(), chaos_remaining) {
        (Some(lasts), Some(chaos_remaining)) if chaos_remaining < lasts => Some((chaos_remaining, true)),
        (Some(lasts), _) => Some((lasts, false)),
        (None, Some(chaos_remaining)) => Some((chaos_remaining, true)),
        (None, None) => None,
    }
}
