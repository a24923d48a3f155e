//! Warns of a server's settings that have no effect.

use plan::{Plan, Problem, ServerPreset};

use super::warnings::Warnings;

/// Warns of the settings that a preset replaces.
pub(crate) fn warn(plan: &Plan, warnings: &mut Warnings<'_>) {
    for server in plan.servers.iter().filter(|server| server.preset == Some(ServerPreset::Postgres)) {
        let is_given = |name: &&str| server.settings.keys().any(|key| key.eq_ignore_ascii_case(name));
        for name in ["logging_collector", "log_destination"].into_iter().filter(is_given) {
            let help = "PostgreSQL logs to standard error, which shows when it is ready; remove the setting";
            let problem = Problem::with_help(format!("`{name}` is not applied"), help);
            warnings.add(&[format!("server.{}", server.name)], problem);
        }
    }
}
