//! Orders the skipped parts, so that those that may hide a broker are among the few that the terminal shows.

use std::collections::{BTreeMap, BTreeSet};

use crate::Message;

/// More remarks with the same text become one.
const MAX_REPETITIONS: usize = 2;

/// The remarks about files and objects that no format has read, in the order in which they are listed.
#[derive(Default)]
pub(crate) struct Leftovers {
    /// The files that run a broker of a kind that is not assessed.
    pub other_brokers: Vec<Message>,
    /// The files of no known format that mention a broker.
    pub suspects: Vec<Message>,
    /// The files of a format that has a name, and the Kubernetes objects, that show no broker.
    pub harmless: Vec<Message>,
    /// The other files of no known format, and then the documents.
    pub unrelated: Vec<Message>,
}

impl Leftovers {
    /// Returns all remarks. `of_formats` are those about the files that were read.
    pub fn with(self, of_formats: Vec<Message>) -> Vec<Message> {
        let known = sorted([of_formats, condensed(self.harmless)].concat());
        [condensed(sorted(self.other_brokers)), self.suspects, known, self.unrelated].concat()
    }
}

pub(crate) fn condensed(remarks: Vec<Message>) -> Vec<Message> {
    let mut by_text: BTreeMap<String, Vec<Message>> = BTreeMap::new();
    for remark in remarks {
        by_text.entry(remark.text.clone()).or_default().push(remark);
    }
    let condense = |mut equal: Vec<Message>| {
        if equal.len() > MAX_REPETITIONS {
            let more = equal.drain(1..).count();
            equal[0].text += &format!(", here and in {more} more places");
        }
        equal
    };
    by_text.into_values().flat_map(condense).collect()
}

/// Orders messages by line, and removes repetitions.
pub(crate) fn sorted(messages: Vec<Message>) -> Vec<Message> {
    BTreeSet::from_iter(messages).into_iter().collect()
}
