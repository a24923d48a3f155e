//! Finds the values of a plan's original that are paths.

use plan::Plan;

use crate::systems;

/// Whether a release is named by its version, such as `4.3.2`. A folder of such a name is written `./4.3.2`.
pub fn is_version(release: &str) -> bool {
    release.contains('.')
        && release.split('.').all(|part| !part.is_empty() && part.bytes().all(|it| it.is_ascii_digit()))
}

/// The folders of the plan's releases and the files of its plugins, without versions and plugins' names.
pub fn original_paths(plan: &mut Plan) -> impl Iterator<Item = &mut String> {
    let (dialect, original) = (systems::of_plan(plan), &mut plan.original);
    let upgrades = plan.faults.iter_mut().filter_map(|fault| fault.upgrade_to.as_mut());
    let releases = original.release.iter_mut().chain(upgrades);
    let plugins = original.plugins.iter_mut().filter(move |plugin| !dialect.is_plugin_name(plugin));
    releases.filter(|release| !is_version(release)).chain(plugins)
}
