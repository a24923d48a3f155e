//! Finds the values that tell the inputs apart, and the fields and patterns that read them from other items.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::LazyLock;

use flows::IdSearch;
use flows::inventory::{Entry, Place, PlaceKind};
use plan::write::text;
use regex_lite::{Regex, escape};

use crate::names::{has_any, is_id, leaf, words};

const UUID: &str = "[0-9a-f]{8}-[0-9a-f-]{27}";
/// The length from which a number is unlikely to equal another by chance.
const MIN_DISTINCTIVE_LENGTH: usize = 5;
const MAX_ID_BYTES: usize = 300;
/// The number of characters before an id that a pattern may require.
const CONTEXT: usize = 12;

pub fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is valid")
}

/// Whether a text is a date, a time, or a number of seconds, milliseconds or smaller units since 1970.
pub fn is_time(text: &str) -> bool {
    static TIME: LazyLock<Regex> =
        LazyLock::new(|| regex(r"\d\d:\d\d:\d\d|^\d{4}-\d\d-\d\d$|^1\d{9}(\d{3})*(\.\d+)?$"));
    TIME.is_match(text)
}

pub fn is_uuid(text: &str) -> bool {
    static WHOLE: LazyLock<Regex> = LazyLock::new(|| regex(&format!("(?i)^{UUID}$")));
    WHOLE.is_match(text)
}

/// A value that differs between all inputs.
pub struct Id {
    /// The value for each input.
    pub values: Vec<String>,
    /// The field in which it was first found.
    pub field: String,
    /// The words for the thing that it identifies.
    subject: Vec<String>,
}

/// One side of a flow's `by`.
#[derive(Clone)]
pub struct Reader {
    /// The field that has the id, or contains it.
    pub field: String,
    /// Finds the id inside that field.
    pub pattern: Option<Regex>,
    /// Finds the ids anywhere in an output, unless a field is the id.
    pub search: Option<Rc<IdSearch>>,
}

impl Reader {
    pub fn read<'a>(&self, entry: &'a Entry) -> Vec<&'a str> {
        if let Some(search) = &self.search {
            return entry.fields.values().flatten().flat_map(|text| occurrences(search, text)).collect();
        }
        let find = |text: &'a String| {
            self.pattern.as_ref().map_or(Some(&**text), |it| Some(it.captures(text)?.get(1)?.as_str()))
        };
        entry.fields.get(&self.field).into_iter().flatten().filter_map(find).collect()
    }

    /// Whether the field or the pattern gives the id, as the inputs of a flow need it.
    pub fn has_path(&self) -> bool {
        self.search.is_none() || self.pattern.is_some()
    }

    /// The field and the pattern.
    pub fn to_toml(&self) -> String {
        let field = text(&self.field);
        self.pattern
            .as_ref()
            .map_or(field.clone(), |it| format!("{{ field = {field}, pattern = {} }}", text(it.as_str())))
    }
}

/// The parts of a text that are ids.
fn occurrences<'a>(search: &IdSearch, text: &'a str) -> Vec<&'a str> {
    search.in_text(text).into_iter().filter_map(|id| text.matches(id).next()).collect()
}

/// The value of a field, if all the entries have the same one.
pub fn common_value<'a>(entries: &[&'a Entry], field: &str) -> Option<&'a String> {
    let first = entries.first()?.fields.get(field)?.first()?;
    entries
        .iter()
        .all(|it| it.fields.get(field).is_some_and(|values| values.iter().all(|it| it == first)))
        .then_some(first)
}

/// The fields of these entries. Named ids come first, and the whole value last.
pub fn fields<'a>(entries: impl IntoIterator<Item = &'a Entry>) -> Vec<&'a String> {
    let mut fields = Vec::from_iter(BTreeSet::from_iter(entries.into_iter().flat_map(|entry| entry.fields.keys())));
    // An index reads only one element of a batch.
    let has_index = |field: &str| field.split('.').any(|name| name.parse::<u32>().is_ok());
    fields.sort_by_key(|it| {
        (*it == "value", it.starts_with("response"), has_index(it), *it == "key", !is_id(it), it.len())
    });
    fields
}

impl Id {
    /// The id in a field of a place with this label. `entries` has those of each input.
    pub fn new(label: &str, field: &str, entries: &[Vec<&Entry>]) -> Option<Id> {
        let values: Vec<String> = entries.iter().map(|it| common_value(it, field).cloned()).collect::<Option<_>>()?;
        let is_usable = |it: &String| {
            (1..MAX_ID_BYTES).contains(&it.len())
                && (is_id(field) || !is_time(it))
                && !it.contains(['{', '[', '\u{fffd}'])
        };
        let id = Id::with_values(label, field, values);
        let is_unique = BTreeSet::from_iter(&id.values).len() == id.values.len();
        (is_unique && id.values.iter().all(is_usable) && (!id.is_counter() || is_id(field) || field == "response"))
            .then_some(id)
    }

    /// An id with these distinct values, which may also be a key that inputs share.
    pub fn with_values(label: &str, field: &str, values: Vec<String>) -> Id {
        let mut subject =
            words(&if words(leaf(field)).len() > 1 { leaf(field).to_owned() } else { format!("{label} {field}") });
        subject.retain(|word| !has_any(word, "id response post put api v db topic queue"));
        Id { values, field: field.to_owned(), subject }
    }

    /// Whether the values are small numbers, which the counter of any other table has too.
    pub fn is_counter(&self) -> bool {
        self.values.iter().all(|it| it.len() < MIN_DISTINCTIVE_LENGTH && it.parse::<f64>().is_ok())
    }

    /// Whether the names show that a field with a counter's values holds this counter, and not one of its own.
    fn is_named_by(&self, place: &Place, field: &str) -> bool {
        let names_subject = |name: &str| words(name).iter().any(|word| self.subject.contains(word));
        match (words(leaf(field)).len(), &place.kind) {
            (2.., _) => is_id(field) && names_subject(leaf(field)),
            (_, PlaceKind::Rows(..)) => {
                is_id(field) && (names_subject(field) || words(&place.name).last().is_some_and(|it| names_subject(it)))
            }
            (count, _) => {
                count == 0 || is_id(field) || has_any(leaf(field), "value segment arg") || names_subject(leaf(field))
            }
        }
    }

    /// A regular expression for these values and those of later inputs.
    fn shape(&self) -> String {
        let with_numbers =
            |value: &String| regex(r"\d+").replace_all(&escape(value).replace(r"\-", "-"), r"\d+").into_owned();
        let (first, length) = (with_numbers(&self.values[0]), self.values[0].len());
        let is_hex = |it: &String| it.len() >= 16 && it.chars().all(|it| it.is_ascii_hexdigit());
        if self.values.iter().all(|it| is_uuid(it)) {
            UUID.to_owned()
        } else if self.values.iter().all(|it| !is_hex(it) && with_numbers(it) == first) {
            first
        } else if self.values.iter().all(|it| it.len() == length) {
            format!(r"[\w-]{{{length}}}")
        } else {
            r"[\w-]+".to_owned()
        }
    }

    /// The reader that finds the id of every input at a place: a field that is the id, or else a search of the whole items.
    pub fn find_in(&self, place: &Place) -> Option<Reader> {
        let path = self.find_path_in(place);
        let is_whole_field = path.as_ref().is_some_and(|path| path.pattern.is_none());
        if is_whole_field || !self.values.iter().all(|value| IdSearch::is_possible(value)) {
            return path;
        }
        let search = IdSearch::new(self.values.iter().cloned());
        let has_all = |field: &&String| {
            let texts = place.entries.iter().filter_map(|entry| entry.fields.get(*field)).flatten();
            BTreeSet::from_iter(texts.flat_map(|text| search.in_text(text))).len() == self.values.len()
        };
        let Some(field) = fields(&place.entries).into_iter().find(has_all) else { return path };
        let path = path.unwrap_or(Reader { field: field.clone(), pattern: None, search: None });
        Some(Reader { search: Some(Rc::new(search)), ..path })
    }

    /// The field or pattern that gives the id of every input at a place. A flow needs that field in all the place's items.
    pub fn find_path_in(&self, place: &Place) -> Option<Reader> {
        let mut fields = fields(place.entries.first());
        fields.retain(|field| place.entries.iter().all(|entry| entry.fields.contains_key(*field)));
        // With `*`, the other arguments of a task would count as ids too.
        let has_only_ids = |field: &&&String| {
            let mut lists = place.entries.iter().map(|entry| &entry.fields[**field]);
            lists.all(|values| !values.contains(&self.values[0]) || values.iter().all(|it| self.values.contains(it)))
        };
        let whole =
            fields.iter().filter(has_only_ids).filter(|field| !self.is_counter() || self.is_named_by(place, field));
        let whole = whole.map(|field| Reader { field: (*field).clone(), pattern: None, search: None });
        whole.chain(fields.iter().flat_map(|field| self.patterns(place, field))).find(|reader| {
            let found = BTreeSet::from_iter(place.entries.iter().flat_map(|entry| reader.read(entry)));
            self.values.iter().all(|value| found.contains(value.as_str()))
        })
    }

    /// The readers that may find the id inside a text.
    fn patterns(&self, place: &Place, field: &str) -> Vec<Reader> {
        let last = &self.values[self.values.len() - 1];
        let texts = place.entries.iter().flat_map(|entry| &entry.fields[field]);
        let context = |before: &str| {
            let letters = before
                .rsplit(|it: char| it.is_ascii_digit() || it.is_control() || it == '\u{fffd}')
                .next()
                .unwrap_or_default();
            letters[letters.ceil_char_boundary(letters.len().saturating_sub(CONTEXT))..].to_owned()
        };
        let mut contexts = Vec::from_iter(
            texts.flat_map(|text| text.match_indices(last).map(|(at, _)| context(&text[..at]))).take(20),
        );
        if self.is_counter() {
            contexts.retain(|context| words(context).iter().any(|word| self.subject.contains(word)));
        } else if !contexts.is_empty() {
            contexts.insert(0, String::new());
        }
        let reader = |context: &String| Reader {
            field: field.to_owned(),
            pattern: Some(regex(&format!("{}({})", escape(context), self.shape()))),
            search: None,
        };
        contexts.iter().map(reader).collect()
    }
}
