//! Decides whether a release of Kafka can run a plan.

use ::plan::Plan;

use super::release::Kafka;
use super::version::{
    ELR, OLDEST_KRAFT, VERSION, elr_level, missing_zookeeper_mode, parse_version, planned_version, removed_setting,
    supported_version, unsupported_versions,
};

/// The oldest release that the observer can poll: Metadata has topic ids from here on (KIP-516).
const OLDEST: (u32, u32) = (2, 8);

/// The version of a KRaft cluster whose scenario states none. An older release then runs with its own.
const DEFAULT_KRAFT_VERSION: &str = "4.3";

/// Checks that the release has the plan's kind of metadata nodes, its kinds of groups and its settings.
///
/// # Errors
/// The reason, and a line with `help:`.
pub fn check(plan: &Plan, kafka: &Kafka) -> Result<(), String> {
    let (title, version) = (kafka.title(), parse_version(&kafka.version));
    if let Some((reason, help)) = missing_zookeeper_mode(plan, kafka) {
        return Err(format!("{reason}\nhelp: {help}"));
    }
    if !plan.users.is_empty() && plan.all_programs().next().is_some() {
        let help = "remove the [[user]] tables and switch SASL off in the programs, or leave out --original";
        return Err(format!("SASL is not set up on the original {title}, and this scenario has users\nhelp: {help}"));
    }
    let needs = [
        (true, OLDEST, "Odradek"),
        (plan.quorum().controllers > 0, OLDEST_KRAFT, "a cluster with controllers"),
        (plan.consumers.iter().any(|it| it.uses_consumer_protocol()), (4, 0), "the consumer protocol"),
        (plan.has_share_groups(), (4, 1), "a share group"),
    ];
    match needs.into_iter().rfind(|(is_used, oldest, _)| *is_used && version < *oldest) {
        Some((_, (major, minor), user)) => {
            Err(format!("{title} is too old for this scenario\nhelp: {user} needs Kafka {major}.{minor} or later"))
        }
        None => check_settings(plan, kafka),
    }
}

/// Refuses the settings that the release would ignore.
fn check_settings(plan: &Plan, kafka: &Kafka) -> Result<(), String> {
    let (title, release, is_kraft) = (kafka.title(), parse_version(&kafka.version), plan.quorum().controllers > 0);
    for (broker, version) in unsupported_versions(plan, kafka) {
        let is_default = is_kraft && version == DEFAULT_KRAFT_VERSION && version == planned_version(plan, 1);
        // A plan has 3.6 for all versions from 3.1.
        let is_own = version == "3.6" && ((3, 1)..(3, 6)).contains(&release);
        if !is_default && !is_own && plan.machines().broker_config(broker).gives(VERSION) {
            let help = format!("leave out `{VERSION}`, or use another release");
            return Err(format!("{title} cannot run broker-{broker} as version {version}\nhelp: {help}"));
        }
    }
    // Without a version of the plan, the directories are formatted with the release's default features.
    let differs = elr_level(plan).is_some_and(|level| (level != "0") != (release >= (4, 1)));
    let feature = differs.then_some(ELR).or((plan.has_share_groups() && release < (4, 2)).then_some("share groups"));
    if let Some(feature) = feature.filter(|_| supported_version(plan, kafka, 1).is_none()) {
        let help = format!("set `{VERSION}` to the version of the release, which must be 4.0 or later");
        return Err(format!("{title} cannot be formatted for {feature} as the scenario has it\nhelp: {help}"));
    }
    if let Some(setting) = removed_setting(plan, kafka) {
        return Err(format!("{title} has no setting `{setting}`\nhelp: leave it out, or use Kafka 3"));
    }
    Ok(())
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

    #[test]
    fn users_are_refused_only_if_a_program_would_log_in() {
        let user = "[[user]]\nname = 'billing'\npassword = 'secret'\n";
        let result = |more: &str| check(&plan("controllers = 3", &format!("{user}{more}")), &kafka("4.3.2"));
        assert_eq!(result(""), Ok(()));
        let error = result("[[service]]\nname = 'billing'\ncommand = ['true']").unwrap_err();
        assert!(error.starts_with("SASL is not set up on the original Kafka 4.3.2"), "{error}");
    }

    #[test]
    fn a_setting_that_the_release_would_ignore_is_refused() {
        let error = |mode, setting: &str, version| {
            let plan = plan(&format!("{mode} = 1\nconfig = {{ {setting} }}"), "");
            check(&plan, &kafka(version)).err().unwrap_or_default().lines().next().unwrap_or_default().to_owned()
        };
        let version = |version| format!("inter.broker.protocol.version = '{version}'");
        assert_eq!(error("zookeepers", &version("3.9"), "3.6.1"), "Kafka 3.6.1 cannot run broker-1 as version 3.9");
        assert_eq!([error("zookeepers", &version("3.6"), "3.5.2"), error("zookeepers", "", "2.8.2")], ["", ""]);
        let no_elr = "eligible.leader.replicas.version = 0";
        assert_eq!([error("controllers", no_elr, "3.9.1"), error("controllers", no_elr, "4.3.2")], ["", ""]);
        assert!(error("controllers", no_elr, "4.1.0").contains("cannot be formatted for eligible.leader"));
        assert!(error("controllers", "offsets.commit.required.acks = 1", "4.3.2").contains("has no setting"));
    }
}
