//! Warns of users and TLS that have no effect, and of their placeholders that have no value.

use plan::{Plan, Problem, placeholders};

use super::warnings::Warnings;

pub(crate) fn warn(plan: &Plan, warnings: &mut Warnings<'_>) {
    let needs_program = |message: &str| Problem::with_help(message, "give a service a `command`");
    if !plan.has_programs() && plan.machines().tls {
        warnings.add(&["cluster.tls".into()], needs_program("`tls` has no effect: only programs use TLS"));
    }
    if !plan.has_programs()
        && let Some(user) = plan.users.first()
    {
        warnings.add(&[format!("user.{}", user.name)], needs_program("[[user]] has no effect on built-in services"));
    }
    crate::lint::programs::check_placeholders(plan, warnings, without_value);
}

fn without_value(plan: &Plan, placeholder: &str) -> Option<Problem> {
    let help = match placeholder.strip_prefix(placeholders::PASSWORD) {
        Some(name) if plan.password_of(name).is_none() => {
            format!("add a [[user]] named \"{name}\"")
        }
        None if matches!(placeholder, "ca" | "truststore") && !plan.uses_tls() => {
            "write `tls = true` in [cluster] or in a [[stub]]".to_owned()
        }
        _ => return None,
    };
    Some(Problem::with_help(format!("`{{{placeholder}}}` has no value, and stays as it is"), help))
}
