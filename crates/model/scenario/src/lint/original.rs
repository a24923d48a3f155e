//! Warns about the settings that reach an original broker unchecked, or reach none.
//!
//! A plan does not show in which table a setting was written, so the reader records that among the locations.

use plan::settings::{Scope, affects_guarantees};
use plan::{Original, Plan, Problem, find_setting};

use super::warnings::Warnings;
use crate::read::original::{NOT_DRAWN, PASSED, TABLE};

pub(crate) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    let Original { config, plugins, .. } = &plan.original;
    let topic_configs = plan.original_topic_configs();
    if !plan.original.is_selected() {
        let keys = [("config", config.len()), ("topic_config", topic_configs.len()), ("plugins", plugins.len())];
        let given: Vec<String> =
            keys.iter().filter(|(_, count)| *count > 0).map(|(key, _)| format!("`{key}`")).collect();
        if !given.is_empty() {
            let message =
                format!("the built-in brokers run, so they do not apply {} of [original]", given.join(" and "));
            let problem = Problem::with_help(message, "add --original VERSION");
            let mut names = config.keys().chain(topic_configs.values().flat_map(|settings| settings.keys()));
            if names.any(|name| affects_guarantees(name)) {
                warnings.add_unapplied(&[TABLE.into()], problem);
            } else {
                warnings.add(&[TABLE.into()], problem);
            }
        }
        return;
    }
    let mut warn_of_all = |prefix: &str, message: &str, help: &str| {
        let paths: Vec<String> = plan.origin.locations.keys().filter(|it| it.starts_with(prefix)).cloned().collect();
        let names: Vec<&str> = paths.iter().map(|path| &path[prefix.len()..]).collect();
        if !names.is_empty() {
            warnings.add(&paths, Problem::with_help(format!("{message}: {}", names.join(", ")), help));
        }
    };
    warn_of_all(
        PASSED,
        "these settings are not simulated, and go to the original unchecked",
        "a broker may ignore a name that it does not know; in [original], these settings get no warning",
    );
    warn_of_all(
        NOT_DRAWN,
        "these keys of [chaos] have no effect on an original",
        "an original has no buggify marks, and its faults are drawn at fixed times",
    );
    let is_simulated =
        |name: &&String| find_setting(plan.system(), Scope::Cluster, name).is_some_and(|it| it.implemented());
    for name in config.keys().filter(is_simulated) {
        let message = format!("`{name}` in `original.config` changes the brokers, but not what the oracles expect");
        warnings.add(&[TABLE.into()], Problem::new(message));
    }
}
