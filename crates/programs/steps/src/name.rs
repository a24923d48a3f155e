//! Defines the name of a step: its parts, and the text under which plans, traces and tables store it.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The beginning of the name of a response.
const RESPONSE_TO: &str = "response to ";
/// The verbs whose steps name the last write of their transaction.
const COMMITS: [&str; 2] = ["COMMIT", "EXEC"];
/// The room that a name gets for the parts after its verb, in bytes. Most names then take one allocation.
const ROOM_FOR_PARTS: usize = 32;

/// The word before the last part of a name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Preposition {
    To,
    From,
    Of,
}

impl Preposition {
    fn with_spaces(self) -> &'static str {
        match self {
            Preposition::To => " to ",
            Preposition::From => " from ",
            Preposition::Of => " of ",
        }
    }
}

/// The name that equal steps share. Plans store it, so it has no id, count or node's number.
///
/// | text | verb | object | other parts |
/// |---|---|---|---|
/// | `basic.ack` | `basic.ack` | | |
/// | `Produce to invoices` | `Produce` | | the destination `invoices` |
/// | `POST /orders from buyers` | `POST` | `/orders` | the source `buyers` |
/// | `COMMIT to db (INSERT orders)` | `COMMIT` | | the destination `db`, and the last write |
/// | `response to UPDATE outbox to db` | `UPDATE` | `outbox` | the destination `db`; a response has the parts of its request |
///
/// Names are compared by their texts. The parts are ranges of the text, since each request of a program gets a name.
#[derive(Clone, Debug, Default)]
pub struct StepName {
    text: String,
    is_response: bool,
    verb: Range<usize>,
    object: Option<Range<usize>>,
    /// The destination, the source or the file.
    complement: Option<(Preposition, Range<usize>)>,
    last_write: Option<Range<usize>>,
}

impl StepName {
    /// A name that has only a verb: a command, a method or an API. Further parts are added in the order of the text.
    pub fn new(verb: &str) -> StepName {
        let mut text = String::with_capacity(verb.len() + ROOM_FOR_PARTS);
        text.push_str(verb);
        StepName { text, verb: 0..verb.len(), ..StepName::default() }
    }

    /// The name of the step that prints this fact.
    pub fn of_fact(fact: &str) -> StepName {
        StepName::new("fact").with_object(fact)
    }

    /// The name of the step that syncs this file.
    pub fn of_sync(file: &str) -> StepName {
        StepName::new("fsync").with_complement(Preposition::Of, file)
    }

    /// Adds the [object](StepName::object).
    pub fn with_object(mut self, object: &str) -> StepName {
        self.object = Some(self.append(" ", object));
        self
    }

    /// Adds the [destination](StepName::destination).
    pub fn with_destination(self, destination: &str) -> StepName {
        self.with_complement(Preposition::To, destination)
    }

    /// Adds the [source](StepName::source).
    pub fn with_source(self, source: &str) -> StepName {
        self.with_complement(Preposition::From, source)
    }

    /// Adds the last write of a transaction to its commit, which tells a service's commits apart.
    pub(crate) fn with_last_write(mut self, write: &str) -> StepName {
        self.last_write = Some(self.append(" (", write));
        self.text.push(')');
        self
    }

    fn with_complement(mut self, preposition: Preposition, complement: &str) -> StepName {
        self.complement = Some((preposition, self.append(preposition.with_spaces(), complement)));
        self
    }

    fn append(&mut self, separator: &str, part: &str) -> Range<usize> {
        self.text.reserve(separator.len() + part.len());
        self.text.push_str(separator);
        let start = self.text.len();
        self.text.push_str(part);
        start..self.text.len()
    }

    /// The name of the response to this request, whether it is a success or an error.
    pub fn response(&self) -> StepName {
        let shift = |part: &Range<usize>| part.start + RESPONSE_TO.len()..part.end + RESPONSE_TO.len();
        StepName {
            text: [RESPONSE_TO, &self.text].concat(),
            is_response: true,
            verb: shift(&self.verb),
            object: self.object.as_ref().map(shift),
            complement: self.complement.as_ref().map(|(preposition, part)| (*preposition, shift(part))),
            last_write: self.last_write.as_ref().map(shift),
        }
    }

    /// Reads a name that a user has written, or that was stored. Every text is a name, and displays as it was read.
    ///
    /// The text does not show whether `response to buyers` has a peer or a request, and it is read as having a request.
    pub fn parse(text: &str) -> StepName {
        match text.strip_prefix(RESPONSE_TO) {
            Some(request) => StepName::parse_request(request).response(),
            None => StepName::parse_request(text),
        }
    }

    fn parse_request(text: &str) -> StepName {
        let Some((verb, operands)) = text.split_once(' ') else { return StepName::new(text) };
        let name = StepName::new(verb);
        for preposition in [Preposition::To, Preposition::From, Preposition::Of] {
            let Some(complement) = text[verb.len()..].strip_prefix(preposition.with_spaces()) else { continue };
            if COMMITS.contains(&verb)
                && let Some((peer, rest)) = complement.split_once(" (")
                && let Some(write) = rest.strip_suffix(')')
            {
                return name.with_complement(preposition, peer).with_last_write(write);
            }
            return name.with_complement(preposition, complement);
        }
        for preposition in [Preposition::To, Preposition::From] {
            // An object may have spaces, and the peer after it has none.
            if let Some((object, peer)) = operands.rsplit_once(preposition.with_spaces())
                && !peer.contains(' ')
            {
                return name.with_object(object).with_complement(preposition, peer);
            }
        }
        name.with_object(operands)
    }

    /// The text, for output and for storing.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// The command, the method or the API, such as `UPDATE`, `POST` or `basic.publish`.
    pub fn verb(&self) -> &str {
        &self.text[self.verb.clone()]
    }

    /// The table, collection, key, path or fact on which the verb acts, or its variant, as in `EndTxn commit`.
    pub fn object(&self) -> Option<&str> {
        Some(&self.text[self.object.clone()?])
    }

    /// The topic, queue, exchange or peer to which the request goes.
    pub fn destination(&self) -> Option<&str> {
        self.complement_after(Preposition::To)
    }

    /// The topic, queue or peer from which the program gets or requests something.
    pub fn source(&self) -> Option<&str> {
        self.complement_after(Preposition::From)
    }

    fn complement_after(&self, wanted: Preposition) -> Option<&str> {
        let (preposition, part) = self.complement.clone()?;
        if preposition == wanted { Some(&self.text[part]) } else { None }
    }

    /// Whether this is the [response](StepName::response) to a request, whose verb and other parts it then has.
    pub fn is_response(&self) -> bool {
        self.is_response
    }

    /// The text of the request to which this is the response. For a request, its own text.
    pub fn request_text(&self) -> &str {
        &self.text[self.verb.start..]
    }

    /// Whether this is the response to that request.
    pub fn responds_to(&self, request: &StepName) -> bool {
        self.is_response && self.request_text() == request.text
    }

    /// All parts without the prepositions, for a search by keywords. The first part of a response is `response`.
    pub fn parts(&self) -> impl Iterator<Item = &str> {
        let response = if self.is_response { Some("response") } else { None };
        let complement = self.complement.clone().map(|(_, part)| part);
        let ranges = [Some(self.verb.clone()), self.object.clone(), complement, self.last_write.clone()];
        response.into_iter().chain(ranges.into_iter().flatten().map(|part| &self.text[part]))
    }
}

/// The text of the response to the request with this stored name.
pub(crate) fn response_text(request: &str) -> String {
    [RESPONSE_TO, request].concat()
}

impl fmt::Display for StepName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

impl PartialEq for StepName {
    fn eq(&self, other: &StepName) -> bool {
        self.text == other.text
    }
}

impl Eq for StepName {}

impl PartialOrd for StepName {
    fn partial_cmp(&self, other: &StepName) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for StepName {
    fn cmp(&self, other: &StepName) -> Ordering {
        self.text.cmp(&other.text)
    }
}

impl Serialize for StepName {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl<'de> Deserialize<'de> for StepName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<StepName, D::Error> {
        Ok(StepName::parse(&String::deserialize(deserializer)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compares the parts too, which `==` does not.
    #[track_caller]
    fn assert_read_back(name: &StepName) {
        let json = serde_json::to_value(name).unwrap();
        assert_eq!(json, name.as_str());
        let read: StepName = serde_json::from_value(json).unwrap();
        assert_eq!(format!("{read:?}"), format!("{name:?}"));
    }

    #[test]
    fn each_form_of_name_has_its_stored_text_and_is_read_back_with_the_same_parts() {
        let new = StepName::new;
        for (name, text) in [
            (new("basic.ack"), "basic.ack"),
            (new("EndTxn").with_object("commit"), "EndTxn commit"),
            (new("Produce").with_destination("invoices"), "Produce to invoices"),
            (new("basic.publish").with_destination("a to b (c)"), "basic.publish to a to b (c)"),
            (new("basic.cancel").with_source("the broker"), "basic.cancel from the broker"),
            (new("UPDATE").with_object("outbox").with_destination("db"), "UPDATE outbox to db"),
            (new("SET").with_object("way to go").with_destination("cache"), "SET way to go to cache"),
            (new("SET").with_object("").with_destination("cache"), "SET  to cache"),
            (new("POST").with_object("/orders/*").with_source("buyers"), "POST /orders/* from buyers"),
            (new("COMMIT").with_destination("db").with_last_write("INSERT orders"), "COMMIT to db (INSERT orders)"),
            (StepName::of_fact("billed"), "fact billed"),
            (StepName::of_sync("data/*.log"), "fsync of data/*.log"),
        ] {
            assert_eq!(name.to_string(), text);
            assert_eq!(name.response().to_string(), format!("response to {text}"));
            assert_read_back(&name);
            assert_read_back(&name.response());
        }
    }

    #[test]
    fn any_text_is_displayed_as_it_was_read() {
        let pieces = ["", " ", " to ", " from ", " of ", " (", ")", "é", "COMMIT", RESPONSE_TO];
        let mut texts = vec![String::new()];
        for _ in 0..4 {
            texts = texts.iter().flat_map(|text| pieces.map(|piece| format!("{text}{piece}"))).collect();
        }
        for text in texts {
            let name = StepName::parse(&text);
            assert_eq!(name.as_str(), text);
            assert!(name.parts().all(|part| text.contains(part)), "{name:?}");
        }
    }

    #[test]
    fn a_response_has_the_parts_of_its_request() {
        let request = StepName::parse("UPDATE outbox to db");
        let response = request.response();
        assert_eq!(Vec::from_iter(response.parts()), ["response", "UPDATE", "outbox", "db"]);
        assert_eq!((response.object(), response.destination(), response.source()), (Some("outbox"), Some("db"), None));
        assert!(response.responds_to(&request));
        assert!(!request.responds_to(&request));
    }
}
