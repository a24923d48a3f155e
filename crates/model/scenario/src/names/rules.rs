//! Checks the form of a name that a scenario declares.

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

/// Validates the name of a queue or an exchange, or of a topic of ActiveMQ. Libraries put further characters there, as MassTransit does
/// in `Namespace:Type`.
pub(crate) fn check_destination_name(name: &str) -> Result<(), Problem> {
    check_name(&name.replace([':', '@'], "_")).map_err(|_| {
        let max = limits::NAME_LENGTH;
        Problem::new(format!(
            "invalid name `{name}`: use letters, digits, `.`, `:`, `@`, `_` and `-`, at most {max} characters"
        ))
    })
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
