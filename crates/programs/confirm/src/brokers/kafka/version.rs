//! Lists the settings of a plan that a release of Kafka cannot match.

use ::plan::Plan;
use original::kafka::release::Kafka;
use original::kafka::version::{
    ELR, OLDEST_WITH_ELR, VERSION, elr_level, missing_zookeeper_mode, parse_version, planned_version, removed_setting,
    supported_version, unsupported_versions,
};

use crate::error::ConfirmError;
use crate::plan::Obstacle;

/// From this release on, a `min.insync.replicas` above the replication factor counts as that factor, whatever the metadata version.
const OLDEST_WITH_MIN_ISR_CAP: (u32, u32) = (3, 7);
/// The release whose share groups the simulation follows, whatever the metadata version.
const OLDEST_WITH_MODELLED_SHARE_GROUPS: (u32, u32) = (4, 3);

/// Checks that this Kafka supports the plan's metadata mode, ZooKeeper or KRaft.
///
/// # Errors
/// For ZooKeeper with Kafka 4, and for KRaft with Kafka 3.
pub fn check_mode(plan: &Plan, kafka: &Kafka) -> Result<(), ConfirmError> {
    Err(ConfirmError::Mismatch(match missing_zookeeper_mode(plan, kafka) {
        Some((reason, help)) => format!("{reason}: {help}"),
        None if plan.quorum().controllers > 0 && kafka.major() < 4 => {
            format!("clusters with controllers are compared with Kafka 4, and this is {}", kafka.version)
        }
        None => return Ok(()),
    }))
}

/// The note for a Kafka release that is newer than the plan's version.
pub fn note(plan: &Plan, kafka: &Kafka) -> Option<String> {
    let version =
        supported_version(plan, kafka, 1).filter(|version| parse_version(version) != parse_version(&kafka.version))?;
    let pinned = if plan.quorum().controllers == 0 { "protocol version" } else { "metadata version and features" };
    Some(format!("Kafka {} ran with the {pinned} of {version}, the plan's version", kafka.version))
}

/// The settings of the plan that this Kafka does not support.
pub fn unsupported_settings(plan: &Plan, kafka: &Kafka) -> Vec<Obstacle> {
    let (release, mut obstacles) = (&kafka.version, Vec::new());
    if let Some((broker, version)) = unsupported_versions(plan, kafka).first() {
        let reason = format!(
            "Kafka {release} cannot run broker-{broker} as that version: use another release, or change the setting"
        );
        obstacles.push(Obstacle::new(format!("setting {VERSION}={version}"), reason));
    }
    if (parse_version(&planned_version(plan, 1)) >= OLDEST_WITH_MIN_ISR_CAP)
        != (parse_version(release) >= OLDEST_WITH_MIN_ISR_CAP)
    {
        let has_too_few_replicas = |topic: ::plan::Topic| {
            topic.effective_config(plan.machines()).integer("min.insync.replicas") > i64::from(topic.replication)
        };
        for topic in plan.topics().iter().filter(|topic| plan.versions(topic).any(has_too_few_replicas)) {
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
    if let Some(setting) = removed_setting(plan, kafka) {
        obstacles.push(Obstacle::new(format!("setting {setting}"), "Kafka 4 has no such setting"));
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
    fn an_unsupported_version_or_setting_is_reported() {
        assert_eq!(
            unsupported_names("controllers = 3\nconfig = { inter.broker.protocol.version = '3.9' }", "4.3.2"),
            [""; 0]
        );
        assert_eq!(unsupported_names("controllers = 3", "4.0.1"), [format!("setting {VERSION}=4.3")]);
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
