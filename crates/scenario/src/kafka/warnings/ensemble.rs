//! Warns about the size of the ZooKeeper ensemble or KRaft quorum, and about session timeouts that ZooKeeper clamps.

use super::{Found, cluster_setting};
use crate::{Duration, Keepers, Plan, Problem};

/// ZooKeeper clamps sessions to 2 to 20 ticks, and an even ensemble tolerates no more than one member fewer.
pub(super) fn check(plan: &Plan, found: &mut Found<'_>) {
    let Keepers { group, count: members, .. } = plan.cluster.keepers();
    if members.is_multiple_of(2) {
        let message = format!("{members} {group} tolerate no more failures than {}", members - 1);
        found.add(&["cluster.zookeepers".into(), "cluster.controllers".into()], Problem::new(message));
    }
    if plan.cluster.controllers > 0 {
        return;
    }
    let (asked, granted) = sessions(plan);
    if asked != granted {
        let message = format!("zookeeper.session.timeout.ms is {asked}, but the ensemble makes it {granted}");
        let help = format!("tickTime is {}: sessions are 2 to 20 ticks", plan.cluster.config.duration("tickTime"));
        found.add(&cluster_setting("zookeeper.session.timeout.ms"), Problem::with_help(message, help));
    }
}

/// The session timeout that brokers ask for, and the one that the ensemble grants.
pub(super) fn sessions(plan: &Plan) -> (Duration, Duration) {
    let config = &plan.cluster.config;
    if plan.cluster.controllers > 0 {
        let session = config.duration("broker.session.timeout.ms");
        return (session, session);
    }
    let ticks = |count: u64| Duration::from_nanos(config.duration("tickTime").nanos().saturating_mul(count));
    let bound = |name: &str, default: u64| match config.integer(name) {
        -1 => ticks(default),
        _ => config.duration(name),
    };
    let (least, most) = (bound("minSessionTimeout", 2), bound("maxSessionTimeout", 20));
    let asked = config.duration("zookeeper.session.timeout.ms");
    (asked, asked.min(most).max(least))
}
