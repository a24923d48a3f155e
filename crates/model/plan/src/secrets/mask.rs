//! Replaces known secrets in any text, and in any data.

use std::collections::BTreeMap;
use std::ops::Range;

use aho_corasick::{AhoCorasick, MatchKind};
use serde::Serialize;
use serde::de::DeserializeOwned;
use strings::{percent_decode, percent_encode};

use crate::diagnostics::secrets::{hide_url_passwords, overwrite};

/// A shorter secret is too likely to be a part of other text.
const MIN_SEARCHED_LENGTH: usize = 6;

/// Hides the secrets of one plan.
#[derive(Clone, Default)]
pub struct Masker {
    /// The texts that are secret wherever they occur: each secret as it is, and as URLs and JSON write it.
    forms: Search,
    /// The secrets with the text that precedes them in a URL or a JAAS entry, and the replacement of each.
    in_context: Vec<(String, String)>,
    /// The forms and their words, in any letter case. The name of a step may keep only some words of a secret.
    words: Search,
}

/// Finds any of some texts, and of two that begin at one byte the longer.
#[derive(Clone, Default)]
struct Search {
    texts: Vec<String>,
    automaton: Option<AhoCorasick>,
}

impl Search {
    fn new(mut texts: Vec<String>, ignores_case: bool) -> Search {
        texts.retain(|text| text.len() >= MIN_SEARCHED_LENGTH);
        if texts.is_empty() {
            return Search::default();
        }
        let automaton = AhoCorasick::builder()
            .match_kind(MatchKind::LeftmostLongest)
            .ascii_case_insensitive(ignores_case)
            .build(&texts);
        Search { texts, automaton: Some(automaton.expect("the size of a plan is limited")) }
    }

    fn ranges<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Range<usize>> {
        self.automaton.iter().flat_map(move |automaton| automaton.find_iter(text)).map(|found| found.range())
    }
}

impl Masker {
    /// `is_name` says whether results must show a text, such as the password `postgres` of the user `postgres`. Such a secret, and a
    /// short one, is only recognised in a URL or in quotes after `password=`.
    pub(super) fn new(values: &[&str], is_name: &dyn Fn(&str) -> bool) -> Masker {
        let mut forms = Vec::new();
        let mut in_context = Vec::new();
        for value in values {
            if value.len() < MIN_SEARCHED_LENGTH || is_name(value) {
                let hidden = mask(value);
                in_context.push((format!(":{}@", percent_encode(value)), format!(":{hidden}@")));
                in_context.push((format!("password=\"{value}\""), format!("password=\"{hidden}\"")));
                continue;
            }
            let escaped = serde_json::to_string(value).expect("a string is valid JSON");
            forms.extend([(*value).to_owned(), percent_encode(value), escaped[1..escaped.len() - 1].to_owned()]);
            // A service decodes a parameter, a cookie or a body before it logs it.
            forms.push(percent_decode(value));
            forms.extend(serde_json::from_str::<String>(&format!("\"{value}\"")));
            // A program's output is masked line by line.
            forms.extend(value.lines().map(str::to_owned));
        }
        forms.sort_unstable();
        forms.dedup();
        let is_separator = |character: char| !character.is_alphanumeric() && !matches!(character, '-' | '_');
        let words = forms.iter().flat_map(|form| form.split(is_separator).filter(move |word| word.len() < form.len()));
        let words =
            words.filter(|word| word.len() >= MIN_SEARCHED_LENGTH && !is_name(&word.to_lowercase())).map(str::to_owned);
        let words = Search::new(words.chain(forms.iter().cloned()).collect(), true);
        Masker { forms: Search::new(forms, false), in_context, words }
    }

    /// Whether the plan has no secret.
    pub fn is_empty(&self) -> bool {
        self.forms.texts.is_empty() && self.in_context.is_empty()
    }

    /// The secrets in a text that are recognised wherever they occur.
    pub(super) fn ranges<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Range<usize>> {
        self.forms.ranges(text)
    }

    /// Whether a text has a secret that is recognised wherever it occurs.
    pub fn occur_in(&self, text: &str) -> bool {
        self.ranges(text).next().is_some()
    }

    /// Replaces each secret, and the password of any URL, by as many asterisks.
    pub fn hide(&self, mut text: String) -> String {
        for range in Vec::from_iter(self.ranges(&text)) {
            overwrite(&mut text, range);
        }
        for (form, hidden) in &self.in_context {
            if text.contains(form) {
                text = text.replace(form, hidden);
            }
        }
        // A quotation may have been cut inside a secret.
        let cuts: Vec<usize> = text.match_indices("...").chain(text.match_indices("…")).map(|(at, _)| at).collect();
        for cut in cuts {
            if let Some(length) = self.beginning_at_end(&text[..cut]) {
                overwrite(&mut text, cut - length..cut);
            }
        }
        hide_url_passwords(text)
    }

    /// The length of the longest beginning of a secret with which the text ends.
    fn beginning_at_end(&self, text: &str) -> Option<usize> {
        let forms = self.forms.texts.iter();
        let beginnings = forms.flat_map(|form| (MIN_SEARCHED_LENGTH..form.len()).filter_map(|end| form.get(..end)));
        beginnings.filter(|beginning| text.ends_with(beginning)).map(str::len).max()
    }

    /// The name of a step with one asterisk for each secret or word of a secret, so that the name is the same for any secret. `None` if
    /// the name has none.
    pub fn hide_in_name(&self, name: &str) -> Option<String> {
        let ranges = Vec::from_iter(self.words.ranges(name));
        if ranges.is_empty() {
            return None;
        }
        let mut hidden = name.to_owned();
        for range in ranges.into_iter().rev() {
            hidden.replace_range(range, "*");
        }
        Some(hidden)
    }

    /// Applies [`Masker::hide`] to every text of a value, whichever field has it. The value's type must keep all in its JSON.
    pub fn hide_in<T: Serialize + DeserializeOwned>(&self, value: &mut T) {
        let write = |value: &T| serde_json::to_string(value).expect("the value is serialized to memory");
        let read = |json: &str| serde_json::from_str::<T>(json).ok();
        let reread = |json: &str| read(json).as_ref().map(write);
        if let Some(json) = self.hide_in_json(&write(value), &reread) {
            *value = read(&json).expect("each text was replaced by one that its type accepts");
        }
    }

    /// Whether [`Masker::hide`] may change a string of this JSON. Most events have no secret, URL, escape or cut.
    fn may_change(&self, json: &str) -> bool {
        let has_mark = || json.contains(['\\', '@', '…']) || json.contains("...");
        json.contains("://") || !self.is_empty() && (self.occur_in(json) || has_mark())
    }

    /// Returns `None` if nothing is hidden. `reread` reads the JSON as its type, and writes it again.
    fn hide_in_json(&self, json: &str, reread: &dyn Fn(&str) -> Option<String>) -> Option<String> {
        if !self.may_change(json) {
            return None;
        }
        let literals = string_literals(json);
        let mut replacements = BTreeMap::new();
        for literal in literals.iter().map(|range| &json[range.clone()]) {
            if !self.may_change(literal) || replacements.contains_key(literal) {
                continue;
            }
            let text: String = serde_json::from_str(literal).expect("serde has written the literal");
            let hidden = self.hide(text.clone());
            if hidden != text {
                replacements.insert(literal, serde_json::to_string(&hidden).expect("a string is valid JSON"));
            }
        }
        if replacements.is_empty() {
            return None;
        }
        let apply = |replacements: &BTreeMap<&str, String>| {
            let mut replaced = String::with_capacity(json.len());
            let mut copied = 0;
            for range in &literals {
                if let Some(hidden) = replacements.get(&json[range.clone()]) {
                    replaced.extend([&json[copied..range.start], hidden]);
                    copied = range.end;
                }
            }
            replaced + &json[copied..]
        };
        let are_kept = |replacements: &BTreeMap<&str, String>| {
            reread(&apply(replacements)).is_some_and(|json| replacements.values().all(|hidden| json.contains(hidden)))
        };
        // A password such as `leader` also occurs in the names of fields and variants. Those are in every file, and reveal nothing.
        if !are_kept(&replacements) {
            replacements.retain(|literal, hidden| are_kept(&BTreeMap::from([(*literal, hidden.clone())])));
        }
        Some(apply(&replacements))
    }
}

/// The ranges of the strings in valid JSON, with their quotes.
fn string_literals(json: &str) -> Vec<Range<usize>> {
    let mut literals = Vec::new();
    let mut start = None;
    let mut bytes = json.bytes().enumerate();
    while let Some((at, byte)) = bytes.next() {
        match (byte, start) {
            (b'"', None) => start = Some(at),
            (b'"', Some(opening)) => {
                literals.push(opening..at + 1);
                start = None;
            }
            (b'\\', _) => _ = bytes.next(),
            _ => {}
        }
    }
    literals
}

/// One asterisk for each byte.
pub(super) fn mask(secret: &str) -> String {
    "*".repeat(secret.len())
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    #[derive(Serialize, Deserialize, PartialEq, Debug)]
    #[serde(rename_all = "kebab-case")]
    enum Reason {
        NotLeader,
    }

    #[derive(Serialize, Deserialize, PartialEq, Debug)]
    struct Record {
        reason: Reason,
        #[serde(default)]
        leader_epoch: u32,
        notes: BTreeMap<String, Vec<String>>,
    }

    fn record(key: &str, note: &str) -> Record {
        Record { reason: Reason::NotLeader, leader_epoch: 7, notes: [(key.to_owned(), vec![note.to_owned()])].into() }
    }

    #[test]
    fn every_text_of_a_value_is_hidden_and_its_fields_and_variants_stay() {
        let masker = Masker::new(&["leader", "a\"b\\c-d"], &|_| false);
        let mut value = record("my leader", "got a\"b\\c-d and redis://:other@cache");
        masker.hide_in(&mut value);
        assert_eq!(value, record("my ******", "got ******* and redis://:*****@cache"));
    }

    #[test]
    fn a_name_loses_each_word_of_a_secret_that_is_no_name_itself() {
        let masker = Masker::new(&["1102015:AAHdqTcvCH-vGWJxfSe/orders"], &|word| word == "orders");
        assert_eq!(masker.hide_in_name("POST /*:AAHdqTcvCH-vGWJxfSe/orders").as_deref(), Some("POST /*:*/orders"));
        assert_eq!(masker.hide_in_name("Produce to orders"), None);
    }
}
