//! Looks up Kafka's protocol error codes for `odradek explain`.

use wire::kafka::ErrorCode;

/// Returns the number of the error named `word`, in any letter case, and whether it is retriable.
pub fn explain_error_code(word: &str) -> Option<String> {
    let error = ErrorCode::ALL.iter().find(|error| error.name().eq_ignore_ascii_case(word))?;
    let retry = if error.retriable() { "may succeed later, and clients retry it" } else { "is not retried unchanged" };
    Some(format!(
        "{}: error code {} of Kafka's protocol\n  A request with this response {retry}.\n",
        error.name(),
        *error as i16
    ))
}
