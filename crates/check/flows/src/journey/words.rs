//! Finds ids in the contents of steps, and tables in their names.

use steps::Step;

/// Whether `text` has `id` as a whole word. `o-1` is in `lock:o-1` and `mail-o-1`, but not in `o-17` or `o-1-2`. SQL's `$1` is no id.
/// In binary data, an id is also whole after its length, as Protobuf and Avro write it.
pub fn has_word(text: &[u8], id: &[u8]) -> bool {
    let Some(first) = id.first() else { return false };
    let is_joiner = |byte: &u8| matches!(byte, b'-' | b'_' | b'.');
    let is_number = id.iter().all(u8::is_ascii_digit);
    let is_length = |byte: &u8| {
        [id.len(), 2 * id.len()].contains(&usize::from(*byte))
            && !is_number
            && !byte.is_ascii_whitespace()
            && text.iter().any(|it| it.is_ascii_control() && !it.is_ascii_whitespace())
    };
    let is_whole = |start: usize| {
        let joins_before = |byte: &u8| {
            byte.is_ascii_alphanumeric() || is_joiner(byte) && first.is_ascii_digit() || *byte == b'$' && is_number
        };
        let joins_after = match &text[start + id.len()..] {
            [next, ..] if next.is_ascii_alphanumeric() => true,
            [next, digit, ..] => is_joiner(next) && digit.is_ascii_digit(),
            _ => false,
        };
        let before = text[..start].last();
        before.is_some_and(is_length) || !joins_after && !before.is_some_and(joins_before)
    };
    text.windows(id.len()).enumerate().any(|(start, window)| window[0] == *first && window == id && is_whole(start))
}

/// The id of a message, with the names of the JSON fields in which its flow has ids.
#[derive(Clone, Copy)]
pub struct Id<'a> {
    pub text: &'a [u8],
    pub fields: &'a [String],
}

impl Id<'_> {
    pub fn is_number(self) -> bool {
        self.text.iter().all(u8::is_ascii_digit)
    }

    /// Whether the content has the id. A number may also be an amount or a byte of a binary key, so the flow's fields decide if
    /// the content has them.
    pub fn is_in(self, content: &[u8]) -> bool {
        let is_present = has_word(content, self.text);
        if !is_present || !self.is_number() {
            return is_present;
        }
        let text = String::from_utf8_lossy(content);
        let values = self.fields.iter().flat_map(|field| json_values(&text, field)).collect::<Vec<_>>();
        let is_binary = |line: &&[u8]| self.text.len() == 1 && line.ends_with(&[0, self.text[0]]);
        match values.is_empty() {
            true => content
                .split(|byte| *byte == b'\n')
                .filter(|line| !is_binary(line))
                .any(|line| has_word(line, self.text)),
            false => values.iter().any(|value| has_word(value.as_bytes(), self.text)),
        }
    }
}

/// The values of a JSON field, up to the next comma or the end of an array. The content of a step may be cut off, or have other
/// bytes around its JSON.
fn json_values<'t>(text: &'t str, field: &str) -> Vec<&'t str> {
    let value = |rest: &'t str| {
        let value = rest.trim_start().strip_prefix(':')?.trim_start();
        value.split(if value.starts_with('[') { [']', ']'] } else { [',', '}'] }).next()
    };
    text.split(&format!("\"{field}\"")).skip(1).filter_map(value).collect()
}

/// The commands of SQL, MongoDB and Redis that change or remove rows.
const CHANGES: &str = "update delete del lrem ltrim lpop rpop hdel srem zrem xdel";

/// The beginning of a statement to a database.
#[derive(PartialEq, Eq, Debug)]
pub struct Statement {
    /// Whether the statement changes or removes existing rows.
    pub changes_rows: bool,
    /// The first table, in lower case.
    pub table: String,
}

impl Statement {
    /// Reads a name such as `UPDATE outbox to db`.
    pub fn of(step: &Step) -> Option<Statement> {
        let (verb, table) = step.name.rsplit_once(" to ")?.0.split_once(' ')?;
        let is_among = |verbs: &str| steps::labels::is_among(&verb.to_ascii_lowercase(), verbs);
        let (table, changes_rows) = (table.to_lowercase(), is_among(CHANGES));
        // A key of Redis counts as a table only if it is an outbox. A path of HTTP never does.
        let is_table = is_among("select insert update delete replace merge find") || table.contains("outbox");
        (is_table && !table.starts_with('/')).then_some(Statement { changes_rows, table })
    }
}
