//! Matches a release's protocol version, metadata version and features to the plan.

use ::plan::Plan;

use super::release::Kafka;

/// The setting that says which version of Kafka the simulated brokers behave like.
pub const VERSION: &str = "inter.broker.protocol.version";
/// The feature level of eligible leader replicas (KIP-966). Kafka takes it when directories are formatted, not from the properties.
pub const ELR: &str = "eligible.leader.replicas.version";
/// The oldest metadata version that can have eligible leader replicas.
pub const OLDEST_WITH_ELR: (u32, u32) = (4, 0);
/// The oldest metadata version for which Kafka 4 can format a directory.
pub const OLDEST_KRAFT: (u32, u32) = (3, 3);

/// Parses the major and minor number of a version.
pub fn parse_version(version: &str) -> (u32, u32) {
    let mut parts = version.split('.').map(|part| part.parse().unwrap_or(0));
    (parts.next().unwrap_or(0), parts.next().unwrap_or(0))
}

/// The version that the plan's broker behaves like.
pub fn planned_version(plan: &Plan, broker: u32) -> String {
    plan.machines().broker_config(broker).text(VERSION).unwrap_or_default()
}

/// The version of the plan's broker, if this Kafka can run as that version.
pub fn supported_version(plan: &Plan, kafka: &Kafka, broker: u32) -> Option<String> {
    let version = planned_version(plan, broker);
    // A KRaft cluster has one metadata version.
    let fits_kraft = parse_version(&version) >= OLDEST_KRAFT && version == planned_version(plan, 1);
    (parse_version(&version) <= parse_version(&kafka.version) && (plan.quorum().controllers == 0 || fits_kraft))
        .then_some(version)
}

/// A broker's `inter.broker.protocol.version`. KRaft has [`format_options`] instead.
pub fn protocol_version(plan: &Plan, kafka: &Kafka, broker: u32) -> Option<String> {
    if plan.quorum().controllers == 0 { supported_version(plan, kafka, broker) } else { None }
}

/// The options of `kafka-storage format` that give a KRaft cluster the metadata version and the features of the plan.
pub fn format_options(plan: &Plan, kafka: &Kafka) -> Vec<String> {
    let Some(version) = supported_version(plan, kafka, 1) else { return Vec::new() };
    let level = elr_level(plan).filter(|_| parse_version(&version) >= OLDEST_WITH_ELR);
    // Kafka enables share groups by itself only from metadata version 4.2.
    let share = plan.has_share_groups().then(|| "share.version=1".to_owned());
    let features = level.map(|level| format!("{ELR}={level}")).into_iter().chain(share);
    let feature = features.flat_map(|feature| ["--feature".to_owned(), feature]);
    ["--release-version".to_owned(), version].into_iter().chain(feature).collect()
}

/// The level of [`ELR`], if the plan sets one. Otherwise the version decides, in the simulation as in Kafka.
pub fn elr_level(plan: &Plan) -> Option<String> {
    if plan.quorum().controllers == 0 {
        return None;
    }
    kafka_harness::settings(&plan.machines().broker_config(1)).remove(ELR)
}

/// The brokers that this release cannot run as the plan's version, each with that version.
pub fn unsupported_versions(plan: &Plan, kafka: &Kafka) -> Vec<(u32, String)> {
    let brokers = (1..=plan.machines().brokers).filter(|broker| supported_version(plan, kafka, *broker).is_none());
    brokers.map(|broker| (broker, planned_version(plan, broker))).collect()
}

/// A setting of the plan that this release no longer has.
pub fn removed_setting(plan: &Plan, kafka: &Kafka) -> Option<&'static str> {
    let acks = "offsets.commit.required.acks";
    let is_set = (1..=plan.machines().brokers).any(|broker| plan.machines().broker_config(broker).integer(acks) != -1);
    (is_set && kafka.major() >= 4).then_some(acks)
}

/// The reason and the remedy, if the plan uses ZooKeeper and this release cannot.
pub fn missing_zookeeper_mode(plan: &Plan, kafka: &Kafka) -> Option<(String, &'static str)> {
    let reason = format!("{} has no ZooKeeper mode, but this cluster uses ZooKeeper", kafka.title());
    (plan.quorum().controllers == 0 && kafka.major() >= 4)
        .then_some((reason, "add --set cluster.controllers=3, or use Kafka 3"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{kafka, plan};

    #[test]
    fn a_newer_release_runs_with_the_version_of_the_plan() {
        let kraft = plan(
            r#"controllers = 3
            config = { inter.broker.protocol.version = "3.9" }"#,
            "",
        );
        assert_eq!(format_options(&kraft, &kafka("4.3.2")), ["--release-version", "3.9"]);
        assert_eq!(protocol_version(&kraft, &kafka("4.3.2"), 1), None);
        assert_eq!(protocol_version(&plan("zookeepers = 1", ""), &kafka("3.9.1"), 1).as_deref(), Some("3.6"));
    }

    #[test]
    fn eligible_leader_replicas_are_formatted_as_the_plan_says() {
        let options = |config: &str| {
            format_options(&plan(&format!("controllers = 3\nconfig = {{ {config} }}"), ""), &kafka("4.3.2")).join(" ")
        };
        assert_eq!(options(""), "--release-version 4.3");
        assert_eq!(options(&format!("{ELR} = 0")), format!("--release-version 4.3 --feature {ELR}=0"));
    }
}
