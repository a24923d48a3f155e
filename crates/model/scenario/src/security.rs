//! Reads and checks `tls` of `[cluster]`, and `[[user]]`.

use crate::grammar::key;
use crate::program::placeholders;
use crate::read::Reader;
use crate::table::{Spanned, Table};
use crate::warnings::Warnings;
use crate::{Key, Plan, Problem, User, limits};

#[rustfmt::skip] // one row per line
pub(crate) static KEYS: &[Key] = &[
    key("user", "name", "\"billing\"", "The name with which a program logs in."),
    key("user", "password", "\"not-a-real-one\"", "The password, which `{password:NAME}` passes to a program. Traces and reports hide it."),
];

/// The meaning of `tls` in `[cluster]`.
pub(crate) const TLS: &str = "Whether programs must use TLS to reach the brokers. `{ca}` and `{truststore}` name the files with the certificate authority. Default: false.";

pub(crate) fn tls(reader: &mut Reader, cluster: &mut Table<'_>) {
    reader.security.tls = cluster.optional("tls", &mut reader.report).unwrap_or(false);
    if reader.security.tls {
        reader.record_location("cluster.tls", cluster.key_span("tls"));
    }
}

pub(crate) fn users(reader: &mut Reader, root: &mut Table<'_>) {
    let tables = root.tables("user", &mut reader.report);
    for mut table in crate::program::read::limit(reader, tables, "users", limits::USERS) {
        let name = table.required::<Spanned<String>>("name", &mut reader.report);
        let password = table.required::<String>("password", &mut reader.report);
        table.finish(&mut reader.report);
        let (Some(Spanned { value: name, span }), Some(password)) = (name, password) else { continue };
        reader.record_location(format!("user.{name}"), span);
        let user = match reader.security.users.iter().any(|user| user.name == name) {
            true => Err(format!("duplicate user `{name}`")),
            false => User::new(name, password),
        };
        reader.security.users.extend(reader.report.check(span, user.map_err(Problem::new)));
    }
}

pub(crate) fn warn(plan: &Plan, warnings: &mut Warnings<'_>) {
    let needs_program = |message: &str| Problem::with_help(message, "give a service a `command`");
    if plan.programs.is_empty() && plan.security.tls {
        warnings.add(&["cluster.tls".into()], needs_program("`tls` has no effect: only programs use TLS"));
    }
    if let Some(user) = plan.security.users.first().filter(|_| plan.programs.is_empty()) {
        warnings.add(&[format!("user.{}", user.name)], needs_program("[[user]] has no effect on built-in services"));
    }
    crate::program::warnings::check_placeholders(plan, warnings, without_value);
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
