//! Warns about a `sasl.enabled.mechanisms` that has no effect, or that names a mechanism that is not served.

use plan::{Config, Plan, Problem, Scope};

use super::Warnings;

const SETTING: &str = "sasl.enabled.mechanisms";

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    // The default enables every mechanism that is served.
    let default = Config::new(Scope::Broker).text(SETTING).unwrap_or_default();
    let served: Vec<&str> = default.split(',').collect();
    let overrides = plan.machines().overrides.iter().map(|it| (format!("cluster.broker.{}", it.id), &it.config));
    let configs = [("cluster".to_owned(), &plan.machines().config)].into_iter().chain(overrides);
    for (owner, config) in configs.filter(|(_, config)| config.gives(SETTING)) {
        let list = config.text(SETTING).unwrap_or_default();
        let problem = match list.split(',').map(str::trim).find(|name| !served.contains(name)) {
            // Without programs no client logs in, so a cluster's own properties file needs no change.
            _ if plan.all_programs().next().is_none() => continue,
            _ if plan.users.is_empty() => Problem::with_help(
                format!("`{SETTING}` has no effect without users"),
                "add a [[user]] to make programs log in with SASL",
            ),
            Some(name) => Problem::with_help(
                format!("the SASL mechanism `{}` is not served", name.escape_debug()),
                format!("programs can log in with {}, if `{SETTING}` lists them", served.join(", ")),
            ),
            None => continue,
        };
        warnings.add(&[format!("{owner}.config.{SETTING}")], problem);
    }
}
