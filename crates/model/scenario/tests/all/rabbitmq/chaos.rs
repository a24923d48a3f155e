//! The faults and settings that seeds draw.

use std::collections::BTreeSet;

use plan::{Duration, FaultType, Plan, QueueType, Selector, System};

use super::MAIL;
use crate::support::{assert_round_trips, faults, resolve_seeds};

fn plans(chaos: &str, set: &[&str]) -> Vec<Plan> {
    resolve_seeds(&format!("{MAIL}[chaos]\n{chaos}\n"), set, 40)
}

/// Every kind that can be drawn, with equal weights.
fn all_kinds() -> String {
    let weights: Vec<String> =
        System::RabbitMq.catalogue().chaos_weights.iter().map(|(kind, _)| format!("{kind} = 1")).collect();
    format!("kinds = '8..12'\nweights = {{ {} }}", weights.join(", "))
}

#[test]
fn every_kind_is_drawn_and_the_plans_round_trip() {
    let plans = plans(&all_kinds(), &[]);
    plans.iter().for_each(assert_round_trips);
    let drawn: BTreeSet<&str> = faults(&plans).map(|fault| fault.kind.name()).collect();
    assert_eq!(drawn, System::RabbitMq.catalogue().chaos_weights.iter().map(|(kind, _)| *kind).collect());
}

#[test]
fn plans_stay_valid_with_version_3_and_an_exclusive_queue() {
    let set =
        ["cluster.version=3.10", "queue.mail.type=classic", "queue.mail.owner=mailer", "queue.mail.exclusive=true"];
    plans(&all_kinds(), &set).iter().for_each(assert_round_trips);
}

#[test]
fn some_faults_hit_leaders_and_some_outlast_the_net_tick() {
    let plans = plans("", &["cluster.config.net_ticktime=100"]);
    assert!(faults(&plans).any(|fault| *fault.kind.selectors().0 == Selector::QueueLeader("mail".into())));
    assert!(faults(&plans).any(|fault| *fault.kind.selectors().0 == Selector::MetadataLeader));
    assert!(faults(&plans).any(|fault| fault.kind.lasts() > Some(Duration::from_secs(125))));
}

#[test]
fn max_down_limits_the_faults_that_stop_a_node() {
    let chaos = "max_down = { brokers = 1, clients = 2 }\nweights = { crash = 1, kill-client = 1, partition = 1 }";
    let limits: BTreeSet<_> =
        faults(&plans(chaos, &[])).map(|fault| (fault.kind.fault_type(), fault.max_down)).collect();
    assert_eq!(
        limits,
        [(FaultType::Crash, Some(1)), (FaultType::KillClient, Some(2)), (FaultType::Partition, None)].into()
    );
}

#[test]
fn vary_draws_queue_types_arguments_and_whole_seconds() {
    let vary = "vary = { 'queue.mail.type' = 'quorum|classic', 'queue.mail.retry.arguments.x-message-ttl' = '1s..9s', \
                'cluster.config.net_ticktime' = '5s..60s', 'consumer.mailer.heartbeat' = '1s..30s' }";
    let plans = plans(vary, &[]);
    for queue_type in [QueueType::Quorum, QueueType::Classic] {
        assert!(plans.iter().any(|plan| plan.queueing().queues[0].queue_type == queue_type));
    }
    let distinct = |value: fn(&Plan) -> Option<i64>| plans.iter().filter_map(value).collect::<BTreeSet<_>>().len();
    assert!(distinct(|plan| plan.queueing().queues[1].integer("x-message-ttl")) > 10);
    assert!(distinct(|plan| Some(plan.machines().config.integer("net_ticktime"))) > 10);
}
