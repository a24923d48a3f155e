//! Warns about the size of the ZooKeeper ensemble or KRaft quorum, and about session timeouts that ZooKeeper clamps.

use plan::{Duration, MetadataNodes, Plan, Problem};

use super::Warnings;
use crate::lint::warnings::cluster_setting_paths;

/// An ensemble of even size tolerates no more failures than the next smaller one. ZooKeeper clamps session timeouts to
/// between 2 and 20 ticks by default.
pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    let MetadataNodes { group, count: members, .. } = plan.quorum().nodes();
    if members.is_multiple_of(2) {
        let message = format!("{members} {group} tolerate no more failures than {}", members - 1);
        warnings.add(&["cluster.zookeepers".into(), "cluster.controllers".into()], Problem::new(message));
    }
    if plan.quorum().controllers > 0 {
        return;
    }
    let (requested, granted) = session_timeouts(plan);
    if requested != granted {
        let message = format!("zookeeper.session.timeout.ms is {requested}, but the ensemble clamps it to {granted}");
        let help = format!("tickTime is {}: sessions are 2 to 20 ticks", plan.machines().config.duration("tickTime"));
        warnings.add(&cluster_setting_paths("zookeeper.session.timeout.ms"), Problem::with_help(message, help));
    }
}

/// The session timeout that brokers request, and the one that the ensemble grants.
pub(super) fn session_timeouts(plan: &Plan) -> (Duration, Duration) {
    let config = &plan.machines().config;
    if plan.quorum().controllers > 0 {
        let session = config.duration("broker.session.timeout.ms");
        return (session, session);
    }
    let ticks = |count: u64| Duration::from_nanos(config.duration("tickTime").nanos().saturating_mul(count));
    let bound = |name: &str, default: u64| match config.integer(name) {
        -1 => ticks(default),
        _ => config.duration(name),
    };
    let (min, max) = (bound("minSessionTimeout", 2), bound("maxSessionTimeout", 20));
    let requested = config.duration("zookeeper.session.timeout.ms");
    (requested, requested.min(max).max(min))
}
