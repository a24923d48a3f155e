//! The faults that seeds draw.

use std::collections::BTreeSet;

use plan::{Duration, Fault, FaultGroup, FaultType, Plan, System};

use super::SHOP;
use crate::support::{assert_round_trips, faults, resolve_seeds};

fn plans(chaos: &str) -> Vec<Plan> {
    resolve_seeds(&format!("{SHOP}[chaos]\n{chaos}\n"), &[], 40)
}

fn target(fault: &Fault) -> String {
    fault.kind.selectors().0.to_string()
}

#[test]
fn every_kind_is_drawn_and_the_plans_round_trip() {
    let kinds: BTreeSet<&str> = System::ActiveMq.catalogue().chaos_weights.iter().map(|(kind, _)| *kind).collect();
    let weights: Vec<String> = kinds.iter().map(|kind| format!("{kind} = 1")).collect();
    let plans = plans(&format!("kinds = '8..12'\ncorrelated = true\nweights = {{ {} }}", weights.join(", ")));
    plans.iter().for_each(assert_round_trips);
    assert_eq!(faults(&plans).map(|fault| fault.kind.name()).collect::<BTreeSet<_>>(), kinds);
    assert!(plans.iter().any(|plan| plan.queueing().subscriptions.values().any(|it| it.is_added)));
}

#[test]
fn disk_faults_hit_the_store_and_some_cuts_from_it_outlast_the_lease() {
    let plans = plans("");
    let on_disks = faults(&plans).filter(|fault| fault.kind.fault_type().group() == FaultGroup::Disk);
    assert_eq!(on_disks.map(target).collect::<BTreeSet<_>>(), ["store".to_owned()].into());
    let outlasts_lease = |fault: &&Fault| fault.kind.lasts() > Some(Duration::from_secs(90));
    let mut long = faults(&plans).filter(outlasts_lease).filter(|it| it.kind.fault_type() == FaultType::Partition);
    assert!(long.any(|fault| fault.kind.selectors().1.is_some_and(|to| to.to_string() == "store")));
}

#[test]
fn max_down_limits_the_brokers_and_can_spare_the_store() {
    let limits = |max_down: &str| -> BTreeSet<(bool, Option<u32>)> {
        let plans = plans(&format!("weights = {{ crash = 1 }}\nmax_down = {{ {max_down} }}"));
        faults(&plans).map(|fault| (target(fault) == "store", fault.max_down)).collect()
    };
    assert_eq!(limits("brokers = 1"), [(false, Some(1)), (true, None)].into());
    assert_eq!(limits("brokers = 1, store = 0"), [(false, Some(1))].into());
}
