//! Checks the form of a name that a scenario declares.

use std::collections::BTreeSet;

use plan::{Problem, limits};

use super::dialect::Naming;

/// Whether a name has only letters, digits, `.`, `_` and `-`.
pub(crate) fn is_valid_name(name: &str) -> bool {
    !name.is_empty()
        && name != "."
        && name != ".."
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-'))
}

/// Validates the name of a scenario, variant, fault or client. Names become directory and node names.
pub(crate) fn check_name(name: &str) -> Result<(), Problem> {
    let max = limits::NAME_LENGTH;
    match is_valid_name(name) && name.len() <= max {
        true => Ok(()),
        false => Err(Problem::new(format!(
            "invalid name `{name}`: use letters, digits, `.`, `_` and `-`, at most {max} characters"
        ))),
    }
}

/// Checks what the names of all queue brokers' destinations have in common. `max_bytes` is the broker's limit.
pub(crate) fn check_queue_name(name: &str, max_bytes: usize) -> Result<(), Problem> {
    if !(1..=max_bytes).contains(&name.len()) || name.contains(char::is_control) {
        let name = name.escape_debug();
        Err(Problem::new(format!(
            "invalid name `{name}`: it must have 1 to {max_bytes} bytes, and no control character"
        )))
    } else if name.contains("{k}") {
        Err(Problem::new(format!("invalid name `{name}`: `{{k}}` is a placeholder of routing keys")))
    } else {
        Ok(())
    }
}

/// Returns a valid name of a service that is like `wanted` and not among `used`, and adds it there.
pub(crate) fn free_name(wanted: &str, used: &mut BTreeSet<String>) -> String {
    /// The room for a number that makes the name unique.
    const SPARE_LENGTH: usize = 8;
    let valid = wanted.chars().map(|it| if it.is_ascii_alphanumeric() || ".-".contains(it) { it } else { '_' });
    let mut stem: String = valid.take(limits::NAME_LENGTH - SPARE_LENGTH).collect();
    // NAME-1 is the name of a node.
    if let Some((head, number)) = stem.rsplit_once('-').filter(|(_, it)| it.bytes().all(|it| it.is_ascii_digit())) {
        stem = format!("{head}_{number}");
    }
    let mut name = stem.clone();
    for number in 2.. {
        if used.insert(name.clone()) {
            break;
        }
        name = format!("{stem}_{number}");
    }
    name
}

/// Checks that a selector with the name of a client or a stub has no other meaning.
pub(crate) fn check_selectable(dialect: &dyn Naming, name: &str) -> Result<(), Problem> {
    let reserved = ["brokers", "zookeepers", "clients", "broker", "zk", "controller", "zk-leader"];
    let numbered = name.rsplit_once('-').is_some_and(|(_, number)| number.bytes().all(|byte| byte.is_ascii_digit()));
    if reserved.iter().chain(dialect.reserved_names()).any(|word| *word == name) {
        Err(Problem::new(format!("`{name}` is a reserved word in selectors")))
    } else if numbered {
        let help = "a client's nodes are numbered anyway: NAME-0, NAME-1, ...";
        Err(Problem::with_help(format!("`{name}` looks like the name of a node"), help))
    } else {
        Ok(())
    }
}
