//! Reads one line of a log: whether it reports a failure, at which level, and its message.

use super::ErrorLevel;

/// The parts of the words that report a failure.
const FAILURES: [&str; 7] = ["error", "exception", "fail", "panic", "fatal", "cannot", "refused"];
/// The levels of a log below that of errors.
const LOW_LEVELS: [&str; 6] = ["warn", "warning", "notice", "info", "debug", "trace"];
/// The values of a field such as `error` in a line that reports a success.
const NO_VALUES: [&str; 5] = ["nil", "null", "none", "false", "0"];
/// The fields of a structured log that have the message and the error.
const FIELDS: [&str; 4] = ["message", "msg", "error", "err"];

/// Whether a line of a program seems to report an error.
pub fn is_error_line(line: &str) -> bool {
    level_of(line).is_some()
}

/// Whether a line may begin a message. An indented line is a frame or source code, and one in brackets a remark on the line above.
pub fn is_message(line: &str) -> bool {
    let is_enclosed = |open, close| {
        let mut depth = 0;
        let is_closed = |character| {
            depth += i32::from(character == open) - i32::from(character == close);
            depth == 0
        };
        line.starts_with(open) && line.find(is_closed) == Some(line.len() - 1)
    };
    line.starts_with(|first: char| !first.is_whitespace() && first != '-')
        && !is_enclosed('(', ')')
        && !is_enclosed('[', ']')
}

/// `None` if the line reports no failure.
pub fn level_of(line: &str) -> Option<ErrorLevel> {
    if !is_message(line) {
        return None;
    }
    let lower = line.to_ascii_lowercase();
    let words: Vec<&str> = lower.split(|it: char| !it.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let is_failure = |index: &usize| {
        let has_no_value = words.get(index + 1).is_some_and(|value| NO_VALUES.contains(value));
        FAILURES.iter().any(|failure| words[*index].contains(failure)) && !has_no_value
    };
    let failure = (0..words.len()).find(is_failure)?;
    // librdkafka begins a line with its level in syslog, where 3 is that of errors.
    let has_low_priority = matches!(line.as_bytes(), [b'%', b'4'..=b'7', b'|', ..]);
    let is_low = has_low_priority || words[..failure].iter().any(|word| LOW_LEVELS.contains(word));
    Some(if is_low { ErrorLevel::Warning } else { ErrorLevel::Error })
}

/// The message and the error of a structured line, or else the line without its time.
pub fn of_line(line: &str) -> String {
    let fields: Vec<&str> = FIELDS.iter().filter_map(|name| field(line, name)).collect();
    let is_structured = line.starts_with('{') || line.contains("level=");
    if is_structured && !fields.is_empty() {
        return fields.join(": ");
    }
    let is_time = |word: &str| {
        word.trim_start_matches('[').starts_with(|it: char| it.is_ascii_digit()) && word.contains([':', '-', '/'])
    };
    let length: usize = line.split_inclusive(' ').take_while(|word| is_time(word)).map(str::len).sum();
    line[length..].to_owned()
}

/// The quoted value of a field in JSON or logfmt. The line may have been cut inside it.
fn field<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    let starts = [format!("\"{name}\":\""), format!("\"{name}\": \""), format!(" {name}=\"")];
    let (_, rest) = starts.iter().find_map(|start| line.split_once(start))?;
    let end = rest.match_indices('"').map(|(index, _)| index).find(|index| !rest[..*index].ends_with('\\'));
    Some(&rest[..end.unwrap_or(rest.len())])
}
