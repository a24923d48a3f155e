//! Holds the parts of steps that the readers of all protocols share.

use std::collections::VecDeque;
use std::ops::RangeInclusive;

use crate::{Cover, Item, Role, Step, Stream, without_ids};

/// The detail of [`Mode::InTransaction`].
pub const IN_A_TRANSACTION: &str = "in a transaction";
/// The detail of [`Mode::AutomaticallyAcknowledged`].
pub const AUTOMATICALLY_ACKNOWLEDGED: &str = "automatically acknowledged";
/// The detail of [`Mode::WithoutConfirms`].
pub const WITHOUT_CONFIRMS: &str = "without confirms";
/// The detail of [`Mode::Requeue`].
pub const REQUEUE: &str = "requeue";
/// The detail of [`Mode::NoRequeue`].
pub const NO_REQUEUE: &str = "no requeue";

/// The option of a step that decides when its effect is final.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mode {
    /// None of the others.
    Plain,
    /// A write or an acknowledgement that is final only with a later commit.
    InTransaction,
    /// A delivery that the broker regards as finished when it sends it.
    AutomaticallyAcknowledged,
    /// A write to which the broker sends no response.
    WithoutConfirms,
    /// A rejection after which the message is delivered again.
    Requeue,
    /// A rejection after which the message is dropped or dead-lettered.
    NoRequeue,
}

impl Mode {
    /// The mode as the detail of a step.
    pub fn label(self) -> &'static str {
        match self {
            Mode::Plain => "",
            Mode::InTransaction => IN_A_TRANSACTION,
            Mode::AutomaticallyAcknowledged => AUTOMATICALLY_ACKNOWLEDGED,
            Mode::WithoutConfirms => WITHOUT_CONFIRMS,
            Mode::Requeue => REQUEUE,
            Mode::NoRequeue => NO_REQUEUE,
        }
    }
}

/// The number of entries in any table of a reader, such as its requests without a response.
pub const MAX_ENTRIES: usize = 1 << 16;
/// The length at which the content of an item is cut, in bytes.
pub const MAX_CONTENT_BYTES: usize = 2 << 10;
/// The length at which a text of the peer or the program is cut in a name or a detail, in characters.
const MAX_TEXT_LENGTH: usize = 80;
/// The number of digits from which a name counts as generated.
const GENERATED_DIGITS: usize = 5;
/// The width to which Kafka Streams pads the number of an operator.
const OPERATOR_DIGITS: usize = 10;

impl Item {
    /// An item whose content has one line for each part. The last part of a message is its body.
    pub fn new(stream: Stream, index: i64, parts: &[&[u8]]) -> Item {
        let mut content = Vec::new();
        for part in parts.iter().filter(|part| !part.is_empty()) {
            append(&mut content, part);
            append(&mut content, b"\n");
        }
        let body_hash = parts
            .last()
            .filter(|it| !it.is_empty())
            .map(|it| trace::message_id(&it[..it.len().min(MAX_CONTENT_BYTES)]));
        Item { content: content.into(), stream, index, body_hash }
    }
}

/// Appends to the content of an item, up to [`MAX_CONTENT_BYTES`].
pub fn append(content: &mut Vec<u8>, bytes: &[u8]) {
    content.extend_from_slice(&bytes[..bytes.len().min(MAX_CONTENT_BYTES.saturating_sub(content.len()))]);
}

impl Step {
    /// Sets the detail.
    pub fn with_detail(self, detail: &str) -> Step {
        Step { detail: printable(detail), ..self }
    }

    /// Sets the mode, and shows it as the detail.
    pub fn with_mode(self, mode: Mode) -> Step {
        Step { mode, detail: mode.label().into(), ..self }
    }

    /// Adds an item.
    pub fn with_item(mut self, item: Item) -> Step {
        self.items.push(item);
        self
    }

    /// Adds a cover.
    pub fn covering(mut self, stream: Stream, indexes: RangeInclusive<i64>) -> Step {
        self.covers.push(Cover { stream, indexes });
        self
    }

    /// The successful response to this step, whose items must have consecutive indexes in one stream.
    pub fn response(&self) -> Step {
        let response = Step::new(self.name.response(), Role::Response);
        match self.items.first().zip(self.items.last()) {
            Some((first, last)) => response.covering(first.stream.clone(), first.index..=last.index),
            None => response,
        }
    }

    /// Turns a response into an error, if there is one.
    pub fn or_error(self, error: Option<&str>) -> Step {
        match error {
            Some(error) => Step { role: Role::Error, ..self }.with_detail(error),
            None => self,
        }
    }
}

/// Cuts a text, and replaces its control characters.
pub fn printable(text: &str) -> String {
    text.chars().take(MAX_TEXT_LENGTH).map(|it| if it.is_control() { ' ' } else { it }).collect()
}

/// The name of a queue, topic or table in a step. `orders-v2` stays, but a UUID or a timestamp in a name does not.
pub fn stable_name(name: &str) -> String {
    let digits = name.bytes().filter(u8::is_ascii_digit).count() - OPERATOR_DIGITS * count_operators(name);
    if digits >= GENERATED_DIGITS {
        return printable(&without_ids(name));
    }
    let random = name.split(|it: char| !it.is_ascii_alphanumeric()).filter(|word| strings::is_random(word));
    printable(&random.fold(name.to_owned(), |name, word| name.replace(word, "*")))
}

/// Counts the numbers such as that of `KSTREAM-MAP-0000000007`, which are positions in a topology of Kafka Streams.
fn count_operators(name: &str) -> usize {
    let is_operator = |(kind, number): &(&str, &str)| {
        let is_padded = number.len() == OPERATOR_DIGITS && number.starts_with('0');
        is_padded && number.bytes().all(|it| it.is_ascii_digit()) && kind.ends_with(|it: char| it.is_ascii_uppercase())
    };
    name.split('-').zip(name.split('-').skip(1)).filter(is_operator).count()
}

/// Whether a fault's `step` names this step. A fault may also write `*` for an internal topic of Kafka Streams.
pub(crate) fn is_named(step: &str, awaited: &str) -> bool {
    step == awaited || awaited.contains('*') && count_operators(step) > 0 && without_ids(step) == awaited
}

/// Appends to the requests that await a response, unless a peer has left too many unanswered.
pub fn expect<T>(queue: &mut VecDeque<T>, entry: T) {
    if queue.len() < MAX_ENTRIES {
        queue.push_back(entry);
    }
}

/// Whether a word is in a list that spaces separate.
pub fn is_among(word: &str, words: &str) -> bool {
    words.split(' ').any(|it| it == word)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_random_word_with_few_digits_is_replaced_and_a_name_in_camel_case_stays() {
        assert_eq!(stable_name("x-2icrtx2yefa4b2GRAgFQnB"), "x-*");
        for name in ["OrderCreatedEventV2ToS3Queue", "HTTPSRequestToSAPERPSystem", "INTEGRATIONEVENTSQUEUE2"] {
            assert_eq!(stable_name(name), name);
        }
    }

    #[test]
    fn an_internal_topic_of_streams_keeps_its_name_unless_the_application_id_is_generated() {
        let topic = "app-v2-KSTREAM-MAP-0000000007-repartition";
        assert_eq!(stable_name(topic), topic);
        assert_eq!([&format!("1767225600-{topic}"), "job-0000000007"].map(stable_name), ["*", "*"]);
        assert!(is_named(&format!("Produce to {topic}"), "Produce to *") && !is_named("Produce to v2", "Produce to *"));
    }
}
