//! Splits the arguments of `--set`.

use crate::ServeError;

/// Calls `set` with the name and the value of each `NAME=VALUE` argument. `set` returns the reason for a refusal.
pub(crate) fn apply(
    given: &[String],
    example: &str,
    set: &mut dyn FnMut(&str, &str) -> Result<(), String>,
) -> Result<(), ServeError> {
    for given in given {
        let pair = given.split_once('=').ok_or_else(|| format!("must be NAME=VALUE, such as {example}"));
        pair.and_then(|(name, value)| set(name.trim(), value.trim()))
            .map_err(|reason| ServeError::Setting { given: plan::hide_secrets(given).into(), reason })?;
    }
    Ok(())
}

/// Parses the maximum number of a listener's connections.
pub(crate) fn connection_limit(value: &str) -> Result<usize, String> {
    let count = value.parse().ok().filter(|count| *count > 0);
    count.ok_or_else(|| format!("`{value}` must be a whole number of at least 1"))
}
