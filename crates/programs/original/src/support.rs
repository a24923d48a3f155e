//! Says which parts of a plan an original supports in simulated time, for callers that leave the others out.

use plan::{Condition, Fault, Plan};

use crate::adapt::conditions_of;
use crate::product;

/// Whether an oracle of the system's catalogue can judge the plan on its original.
pub fn can_judge(plan: &Plan, oracle: &str) -> bool {
    product::of(plan.system()).can_judge(plan, oracle)
}

/// Whether the name is that of an oracle in the system's catalogue which cannot judge the plan on its original. Flows,
/// queries and conditions are no such oracles.
pub fn is_unchecked(plan: &Plan, oracle: &str) -> bool {
    plan.system().catalogue().oracles.iter().any(|it| it.slug == oracle) && !can_judge(plan, oracle)
}

/// Whether a condition can be evaluated on the plan's original.
pub fn is_observable(plan: &Plan, condition: &Condition) -> bool {
    product::of(plan.system()).unobservable_reason(plan, condition).is_none()
}

/// Whether the plan's original shows that a run has reached a mark of `expect.sometimes`.
pub fn can_show(plan: &Plan, mark: &str) -> bool {
    Condition::parse(plan.system(), mark, None).is_ok_and(|reached| is_observable(plan, &reached))
}

/// The reason why a fault cannot be injected into the plan's original, if any.
pub fn unsupported_reason(plan: &Plan, fault: &Fault) -> Option<String> {
    let product = product::of(plan.system());
    let unobservable = || conditions_of(fault).find_map(|condition| product.unobservable_reason(plan, condition));
    product.unsupported_reason(plan, fault).or_else(unobservable)
}
