//! A producer's `histories`: the messages about one thing each, which it repeats with fresh ids.

use std::collections::BTreeMap;
use std::fmt;

use super::Input;
use crate::keys::ToToml;
use crate::values::toml::{inline_table, text};

/// The templates of one message in a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryMessage {
    /// Replaces the producer's `key`.
    pub key: Option<String>,
    /// The value or the body.
    pub value: String,
    /// These are added to the producer's `headers`.
    pub headers: BTreeMap<String, String>,
    /// These are added to the producer's `properties`.
    pub properties: BTreeMap<String, String>,
}

/// The place of a message among those of its node. It is sent in the header [`HistoryPosition::HEADER`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HistoryPosition {
    /// The number of the thing, which is `{n}` in all its messages.
    pub thing: u64,
    /// The index of the message in its history.
    pub index: usize,
    /// The number of messages in that history.
    pub length: usize,
}

impl HistoryPosition {
    /// The name of the header, which is also valid as a property of JMS.
    pub const HEADER: &'static str = "odradek_history";

    /// Reads the value of the header.
    pub fn parse(header: &[u8]) -> Option<HistoryPosition> {
        let (thing, rest) = str::from_utf8(header).ok()?.split_once(':')?;
        let (index, length) = rest.split_once('/')?;
        Some(HistoryPosition { thing: thing.parse().ok()?, index: index.parse().ok()?, length: length.parse().ok()? })
    }
}

impl fmt::Display for HistoryPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}/{}", self.thing, self.index, self.length)
    }
}

impl Input {
    /// The number of messages in all histories.
    pub fn history_messages(&self) -> u64 {
        self.histories.iter().map(|history| history.len() as u64).sum()
    }

    /// The position and the templates of a node's message with this number. `None` without histories.
    pub fn history_message(&self, number: u64) -> Option<(HistoryPosition, &HistoryMessage)> {
        let messages = self.history_messages();
        let round = number.checked_div(messages)?;
        let mut index = (number % messages) as usize;
        for (history, thing) in self.histories.iter().zip(round * self.histories.len() as u64..) {
            if let Some(message) = history.get(index) {
                return Some((HistoryPosition { thing, index, length: history.len() }, message));
            }
            index -= history.len();
        }
        None
    }

    /// The number of messages in which at least so many inputs are complete. Each history is sent twice or more, which shows its ids.
    pub(crate) fn messages_for(&self, inputs: u32) -> u64 {
        if self.histories.is_empty() {
            return inputs.into();
        }
        u64::from(inputs).div_ceil(self.histories.len() as u64).max(2) * self.history_messages()
    }
}

impl ToToml for HistoryMessage {
    fn to_toml(&self) -> String {
        let mut entries = Vec::from_iter(self.key.iter().map(|key| format!("key = {}", text(key))));
        entries.push(format!("value = {}", text(&self.value)));
        for (name, templates) in [("headers", &self.headers), ("properties", &self.properties)] {
            if !templates.is_empty() {
                entries.push(format!("{name} = {}", templates.to_toml()));
            }
        }
        inline_table(&entries)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_histories_are_sent_in_turn_and_each_repeat_is_a_new_thing() {
        let history = |length| vec![HistoryMessage::default(); length];
        let input = Input { histories: vec![history(2), history(1)], ..Input::default() };
        let positions = [0, 1, 2, 3, 4, 5].map(|number| input.history_message(number).unwrap().0);
        assert_eq!(positions.map(|it| it.to_string()), ["0:0/2", "0:1/2", "1:0/1", "2:0/2", "2:1/2", "3:0/1"]);
        assert_eq!(HistoryPosition::parse(b"2:1/2"), Some(positions[4]));
        assert_eq!([2, 5].map(|inputs| input.messages_for(inputs)), [6, 9]);
    }
}
