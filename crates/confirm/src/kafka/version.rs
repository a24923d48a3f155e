//! Matches the real cluster's version and features to the plan, and lists the settings that cannot be matched.

use scenario::Plan;

use super::release::Kafka;
use crate::error::ConfirmError;
use crate::plan::Obstacle;

/// The setting that says which version of Kafka the simulated brokers behave like.
pub const VERSION: &str = "inter.broker.protocol.version";
/// The feature level of eligible leader replicas (KIP-966). Kafka takes it when directories are formatted, not from the properties.
pub const ELR: &str = "eligible.leader.replicas.version";
/// The oldest metadata version that can have eligible leader replicas.
const OLDEST_WITH_ELR: (u32, u32) = (4, 0);
/// The oldest metadata version for which Kafka 4 can format a directory.
const OLDEST_KRAFT: (u32, u32) = (3, 3);
/// From this release on, a `min.insync.replicas` above the replication factor counts as that factor, whatever the metadata version.
const OLDEST_WITH_MIN_ISR_CAP: (u32, u32) = (3, 7);
/// The release whose share groups the simulation follows, whatever the metadata version.
const OLDEST_WITH_MODELLED_SHARE_GROUPS: (u32, u32) = (4, 3);

/// Parses the major and minor number of a version.
fn parse_version(version: &str) -> (u32, u32) {
    let mut parts = version.split('.').map(|part| part.parse().unwrap_or(0));
    (parts.next().unwrap_or(0), parts.next().unwrap_or(0))
}

fn planned_version(plan: &Plan, broker: u32) -> String {
    plan.cluster.broker_config(broker).text(VERSION).unwrap_or_default()
}

/// The version of the plan's broker, if this Kafka can run as that version.
fn supported_version(plan: &Plan, kafka: &Kafka, broker: u32) -> Option<String> {
    let version = planned_version(plan, broker);
    // A KRaft cluster has one metadata version.
    let fits_kraft = parse_version(&version) >= OLDEST_KRAFT && version == planned_version(plan, 1);
    (parse_version(&version) <= parse_version(&kafka.version) && (plan.cluster.controllers == 0 || fits_kraft))
        .then_some(version)
}

/// Checks that this Kafka supports the plan's metadata mode, ZooKeeper or KRaft.
///
/// # Errors
/// For ZooKeeper with Kafka 4, and for KRaft with Kafka 3.
pub fn check_mode(plan: &Plan, kafka: &Kafka) -> Result<(), ConfirmError> {
    let version = &kafka.version;
    Err(ConfirmError::Mismatch(match (plan.cluster.controllers, kafka.major()) {
        (0, 4..) => format!(
            "Kafka {version} has no ZooKeeper mode, but this cluster uses ZooKeeper: add --set cluster.controllers=3, or use Kafka 3"
        ),
        (1.., ..4) => format!("clusters with controllers are compared with Kafka 4, and this is {version}"),
        _ => return Ok(()),
    }))
}

/// A broker's `inter.broker.protocol.version`. KRaft has [`format_options`] instead.
pub fn protocol_version(plan: &Plan, kafka: &Kafka, broker: u32) -> Option<String> {
    supported_version(plan, kafka, broker).filter(|_| plan.cluster.controllers == 0)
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
fn elr_level(plan: &Plan) -> Option<String> {
    sim::settings(&plan.cluster.broker_config(1)).remove(ELR).filter(|_| plan.cluster.controllers > 0)
}

/// The note for a Kafka release that is newer than the plan's version.
pub fn note(plan: &Plan, kafka: &Kafka) -> Option<String> {
    let version =
        supported_version(plan, kafka, 1).filter(|version| parse_version(version) != parse_version(&kafka.version))?;
    let pinned = if plan.cluster.controllers == 0 { "protocol version" } else { "metadata version and features" };
    Some(format!("Kafka {} ran with the {pinned} of {version}, the plan's version", kafka.version))
}

/// The settings of the plan that this Kafka does not support.
pub fn unsupported_settings(plan: &Plan, kafka: &Kafka) -> Vec<Obstacle> {
    let (release, brokers) = (&kafka.version, 1..=plan.cluster.brokers);
    let mut obstacles = Vec::new();
    if let Some(broker) = brokers.clone().find(|broker| supported_version(plan, kafka, *broker).is_none()) {
        let reason = format!(
            "Kafka {release} cannot run broker-{broker} as that version: use another release, or change the setting"
        );
        obstacles.push(Obstacle::new(format!("setting {VERSION}={}", planned_version(plan, broker)), reason));
    }
    if (parse_version(&planned_version(plan, 1)) >= OLDEST_WITH_MIN_ISR_CAP)
        != (parse_version(release) >= OLDEST_WITH_MIN_ISR_CAP)
    {
        let has_too_few_replicas = |topic: scenario::Topic| {
            topic.effective_config(&plan.cluster).integer("min.insync.replicas") > i64::from(topic.replication)
        };
        for topic in plan.topics.iter().filter(|topic| plan.versions(topic).any(has_too_few_replicas)) {
            let reason = format!(
                "it exceeds the replication factor, and Kafka {release} treats that otherwise than {}",
                planned_version(plan, 1)
            );
            obstacles.push(Obstacle::new(format!("setting min.insync.replicas of {}", topic.name), reason));
        }
    }
    if elr_level(plan).is_some_and(|level| level != "0") && parse_version(&planned_version(plan, 1)) < OLDEST_WITH_ELR {
        obstacles.push(Obstacle::new(format!("setting {ELR}"), "Kafka has this feature from metadata version 4.0"));
    }
    if plan.has_share_groups() && parse_version(release) < OLDEST_WITH_MODELLED_SHARE_GROUPS {
        let reason = format!("they are simulated as in Kafka 4.3, and Kafka {release} hands out records otherwise");
        obstacles.push(Obstacle::new("share groups", reason));
    }
    let acks = "offsets.commit.required.acks";
    if kafka.major() >= 4 && brokers.into_iter().any(|broker| plan.cluster.broker_config(broker).integer(acks) != -1) {
        obstacles.push(Obstacle::new(format!("setting {acks}"), "Kafka 4 has no such setting"));
    }
    obstacles
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{kafka, plan};

    fn unsupported_names(cluster: &str, release: &str) -> Vec<String> {
        unsupported_settings(&plan(cluster, ""), &kafka(release)).into_iter().map(|obstacle| obstacle.what).collect()
    }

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
        assert_eq!(unsupported_settings(&kraft, &kafka("4.3.2")), []);
    }

    #[test]
    fn eligible_leader_replicas_are_formatted_as_the_plan_says() {
        let options = |config: &str| {
            format_options(&plan(&format!("controllers = 3\nconfig = {{ {config} }}"), ""), &kafka("4.3.2")).join(" ")
        };
        assert_eq!(options(""), "--release-version 4.3");
        assert_eq!(options(&format!("{ELR} = 0")), format!("--release-version 4.3 --feature {ELR}=0"));
        assert_eq!(unsupported_names("controllers = 3", "4.0.1"), [format!("setting {VERSION}=4.3")]);
    }

    #[test]
    fn an_unsupported_version_or_setting_is_reported() {
        for (mode, setting, release, named) in [
            ("zookeepers", r#"inter.broker.protocol.version = "3.9""#, "3.6.1", "inter.broker.protocol.version=3.9"),
            ("controllers", "offsets.commit.required.acks = 1", "4.3.2", "offsets.commit.required.acks"),
            ("zookeepers", "min.insync.replicas = 4", "3.9.1", "min.insync.replicas of orders"),
        ] {
            assert_eq!(
                unsupported_names(&format!("{mode} = 1\nconfig = {{ {setting} }}"), release),
                [format!("setting {named}")]
            );
        }
    }
}
