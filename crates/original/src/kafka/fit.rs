//! Decides whether a release of Kafka can run a plan.

use scenario::Plan;

use super::release::Kafka;
use super::version::{OLDEST_KRAFT, parse_version};

/// The oldest release that the observer can poll: Metadata has topic ids from here on (KIP-516).
const OLDEST: (u32, u32) = (2, 8);

/// Checks that the release has the plan's kind of metadata nodes, and its kinds of groups.
///
/// # Errors
/// The reason, and a line with `help:`.
pub fn check(plan: &Plan, kafka: &Kafka) -> Result<(), String> {
    let (title, version) = (kafka.title(), parse_version(&kafka.version));
    if plan.cluster.controllers == 0 && kafka.major() >= 4 {
        let help = "add --set cluster.controllers=3, or use Kafka 3";
        return Err(format!("{title} has no ZooKeeper mode, but this cluster uses ZooKeeper\nhelp: {help}"));
    }
    let needs = [
        (true, OLDEST, "Odradek"),
        (plan.cluster.controllers > 0, OLDEST_KRAFT, "a cluster with controllers"),
        (plan.consumers.iter().any(|it| it.uses_consumer_protocol()), (4, 0), "the consumer protocol"),
        (plan.has_share_groups(), (4, 1), "a share group"),
    ];
    match needs.into_iter().rfind(|(is_used, oldest, _)| *is_used && version < *oldest) {
        Some((_, (major, minor), user)) => {
            Err(format!("{title} is too old for this scenario\nhelp: {user} needs Kafka {major}.{minor} or later"))
        }
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::testing::{kafka, plan};

    #[test]
    fn a_release_without_the_mode_of_the_plan_is_refused_with_a_remedy() {
        let error = |cluster, version| check(&plan(cluster, ""), &kafka(version)).err().unwrap_or_default();
        assert_eq!([error("zookeepers = 1", "3.6.1"), error("controllers = 3", "3.6.1")], ["", ""]);
        assert!(error("zookeepers = 1", "4.0.0").ends_with("--set cluster.controllers=3, or use Kafka 3"));
        assert!(error("controllers = 3", "3.2.3").ends_with("a cluster with controllers needs Kafka 3.3 or later"));
    }
}
