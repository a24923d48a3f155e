//! Keeps the secrets of a plan out of every file.
//!
//! The secrets are found in the plan's TOML, so a new key needs no code here. Results get asterisks in their place. A plan or a
//! scenario that is stored gets references, `{secret:NAME}`, and a `[[secret]]` that says where each value is.

mod mask;
mod of_request;
mod places;
mod texts;

use std::ops::Range;

use indexmap::IndexMap;

pub use self::mask::Masker;
use self::mask::mask;
use self::texts::Text;
pub use crate::diagnostics::secrets::{continuations, hide_secrets, hide_url_passwords, is_secret_name};
use crate::keys::Section;
use crate::{Plan, Secret};

/// The beginning of the placeholder for a secret.
const REFERENCE: &str = "secret:";
/// The text that stands for a secret whose length is not known or must not matter.
const MASK: &str = "********";
/// The length up to which a secret of lower-case letters is an ordinary word, such as `example`.
const MAX_WORD_LENGTH: usize = 10;
/// The keys whose values results show as names.
const NAME_KEYS: [&str; 3] = ["name", "user", "database"];

/// A scenario or a plan as TOML, with the secrets that it has.
pub struct Document {
    toml: String,
    declared: Vec<Secret>,
    /// Each text that is a secret, with its name, in the order of the document.
    names: IndexMap<String, String>,
    masker: Masker,
}

impl Document {
    /// `declared` has the values that are secrets wherever they occur.
    pub fn new(toml: String, declared: &[Secret]) -> Document {
        let texts = texts::of_toml(&toml);
        let found: Vec<Vec<Range<usize>>> = texts.iter().map(places::secrets_in).collect();
        let mut values: Vec<&str> = declared.iter().filter_map(|secret| secret.value.as_deref()).collect();
        let mut public = String::new();
        for (text, ranges) in texts.iter().zip(&found) {
            values.extend(ranges.iter().map(|range| &text.value[range.clone()]));
            public += &replace_ranges(&text.value, ranges.clone(), |_| "\n".to_owned());
            public.push('\n');
        }
        values.retain(|value| !value.is_empty());
        let is_name_key = |text: &&Text| text.path.last().is_some_and(|key| NAME_KEYS.contains(&key.as_str()));
        let shown_names: Vec<&str> = texts.iter().filter(is_name_key).map(|text| text.value.as_str()).collect();
        let is_name = |value: &str| {
            let is_word = value.len() <= MAX_WORD_LENGTH && value.bytes().all(|byte| byte.is_ascii_lowercase());
            shown_names.contains(&value) || is_word && public.contains(value)
        };
        let masker = Masker::new(&values, &is_name);
        let names = declared.iter().filter_map(|secret| Some((secret.value.clone()?, secret.name.clone()))).collect();
        let mut document = Document { toml, declared: declared.to_vec(), names, masker };
        if !document.masker.is_empty() {
            texts.iter().for_each(|text| document.name_secrets_of(text));
        }
        document
    }

    /// The document that `--set PATH=VALUE` stands for. As there, a value that is no TOML is a string.
    pub fn of_value(path: &str, value: &str) -> Document {
        let keys: Vec<String> = path.split('.').map(|key| crate::write::key(key).to_string()).collect();
        let is_toml =
            toml::de::DeValue::parse(value).is_ok_and(|it| it.get_ref().is_array() || it.get_ref().is_table());
        let value = if is_toml { value.to_owned() } else { crate::write::text(value.trim_matches(['"', '\''])) };
        Document::new(format!("{} = {value}", keys.join(".")), &[])
    }

    fn name_secrets_of(&mut self, text: &Text) {
        for range in merge(self.ranges(text)) {
            let value = &text.value[range];
            if self.names.contains_key(value) {
                continue;
            }
            let stem = variable_name(&text.path);
            let is_taken = |name: &String| {
                self.names.values().chain(self.declared.iter().map(|secret| &secret.name)).any(|other| other == name)
            };
            let name = if is_taken(&stem) { format!("{stem}_{}", self.names.len() + 1) } else { stem };
            self.names.insert(value.to_owned(), name);
        }
    }

    /// The parts of a text that are secrets by their place, or that repeat a secret of another place.
    fn ranges(&self, text: &Text) -> Vec<Range<usize>> {
        let placeholders = Vec::from_iter(places::placeholders_in(&text.value));
        let is_in_placeholder = |range: &Range<usize>| placeholders.iter().any(|it| it.contains(&range.start));
        let mut ranges = places::secrets_in(text);
        ranges.extend(self.masker.ranges(&text.value).filter(|range| !is_in_placeholder(range)));
        ranges
    }

    /// The values of the secrets.
    pub fn values(&self) -> impl Iterator<Item = &str> {
        self.names.keys().map(String::as_str)
    }

    /// The value of the secret with this name.
    pub fn value_of(&self, name: &str) -> Option<&str> {
        self.names.iter().find(|(_, own)| *own == name).map(|(value, _)| value.as_str())
    }

    /// Leaves the secrets of another document as they are. A file that the user wrote is completed, and not rewritten.
    #[must_use]
    pub fn except(mut self, other: &Document) -> Document {
        self.names.retain(|value, _| !other.names.contains_key(value));
        self.declared.retain(|secret| self.names.values().any(|name| *name == secret.name));
        self
    }

    /// Hides these secrets in other texts.
    pub fn into_masker(self) -> Masker {
        self.masker
    }

    fn rewrite(&self, replace: impl Fn(&str) -> String) -> String {
        if self.names.is_empty() {
            return self.toml.clone();
        }
        let replace = |value: &str| if self.names.contains_key(value) { replace(value) } else { value.to_owned() };
        let in_text = |text: &Text| replace_ranges(&text.value, self.ranges(text), replace);
        let in_comments = |rest: &str| {
            let is_in_comment = |range: &Range<usize>| {
                let line = rest[..range.start].rsplit('\n').next();
                line.is_some_and(|line| line.contains('#'))
            };
            replace_ranges(rest, self.masker.ranges(rest).filter(is_in_comment).collect(), mask)
        };
        texts::rewrite(&self.toml, in_text, in_comments)
    }

    /// The document with asterisks for its secrets. The lengths stay, since those of frames depend on them.
    pub fn masked(&self) -> String {
        self.rewrite(mask)
    }

    /// The document with the same text for each secret, for a comparison with [`without_references`] of a stored one.
    pub fn anonymous(&self) -> String {
        self.rewrite(|_| MASK.to_owned())
    }

    /// Returns the document with references in place of its secrets, and the secrets that those refer to, without their values.
    /// `locate` may give each its `file`, `key` and `pattern`, or another name.
    pub fn with_references(&self, locate: &dyn Fn(&mut Secret, &Masker)) -> (String, Vec<Secret>) {
        let mut secrets = self.declared.clone();
        for (value, name) in &self.names {
            if !secrets.iter().any(|secret| secret.name == *name) {
                secrets.push(Secret { name: name.clone(), value: Some(value.clone()), ..Secret::blank() });
            }
        }
        for index in 0..secrets.len() {
            let mut located = secrets[index].clone();
            locate(&mut located, &self.masker);
            if secrets.iter().any(|other| other.name == located.name) {
                located.name.clone_from(&secrets[index].name);
            }
            secrets[index] = located;
        }
        let toml = self.rewrite(|value| {
            let secret = secrets.iter().find(|secret| secret.value.as_deref() == Some(value));
            format!("{{{REFERENCE}{}}}", secret.expect("each value has got a secret").name)
        });
        (toml, secrets.into_iter().map(|secret| Secret { value: None, ..secret }).collect())
    }
}

impl Plan {
    /// The plan's TOML without its `[[secret]]`, and the secrets in it.
    pub fn document(&self) -> Document {
        Document::new(crate::write::without_secret_tables(self), &self.secrets)
    }

    /// Hides the plan's secrets in its results.
    pub fn masker(&self) -> Masker {
        self.document().into_masker()
    }

    /// The plan as it is stored, with references in place of its secrets; see [`Document::with_references`].
    pub fn to_stored_toml(&self, locate: &dyn Fn(&mut Secret, &Masker)) -> String {
        let (toml, secrets) = self.document().with_references(locate);
        toml + &crate::write::secret_tables(&secrets)
    }
}

/// The name in each `{secret:NAME}` of a text, with the range of the reference.
pub fn references(text: &str) -> impl Iterator<Item = (Range<usize>, &str)> {
    text.match_indices('{').filter_map(|(start, _)| {
        let rest = text[start + 1..].strip_prefix(REFERENCE)?;
        let (name, _) = rest.split_once('}').filter(|(name, _)| is_valid_name(name))?;
        Some((start..start + REFERENCE.len() + name.len() + "{}".len(), name))
    })
}

/// Whether a secret may have this name, which is that of an environment variable too.
pub fn is_valid_name(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// Replaces each reference in a text for which `value_of` has a value.
pub fn expand(text: &str, value_of: &mut dyn FnMut(&str) -> Option<String>) -> String {
    let mut expanded = String::new();
    let mut copied = 0;
    for (range, name) in references(text) {
        if let Some(value) = value_of(name) {
            expanded.extend([&text[copied..range.start], &value]);
            copied = range.end;
        }
    }
    expanded + &text[copied..]
}

/// A stored plan with the secrets of a plan that differs from it only in its faults.
pub fn with_secrets_of(stored: &str, other: &Plan) -> String {
    let document = other.document();
    let value_of = &mut |name: &str| document.value_of(name).map(str::to_owned);
    texts::rewrite(stored, |text| expand(&text.value, value_of), str::to_owned)
}

/// A stored plan with asterisks in place of its references. It can be read and shown where its secrets are not available.
pub fn without_references(stored: &str) -> String {
    expand(stored, &mut |_| Some(MASK.to_owned()))
}

/// The name of the variable for the secret at a path: `API_TOKEN` as it is, and `SHOP_PASSWORD` for `user.shop.password`.
fn variable_name(path: &[String]) -> String {
    let name = match path {
        [.., variable] if !variable.contains(char::is_lowercase) => variable.clone(),
        [_, owner, .., key] | [owner, key] => format!("{owner}_{key}"),
        _ => "SECRET".to_owned(),
    };
    name.chars().map(|it| if it.is_ascii_alphanumeric() { it.to_ascii_uppercase() } else { '_' }).collect()
}

/// Sorts the ranges, and joins those that overlap.
fn merge(mut ranges: Vec<Range<usize>>) -> Vec<Range<usize>> {
    ranges.sort_unstable_by_key(|range| range.start);
    let mut merged: Vec<Range<usize>> = Vec::new();
    for range in ranges {
        match merged.last_mut() {
            Some(last) if range.start < last.end => last.end = last.end.max(range.end),
            _ => merged.push(range),
        }
    }
    merged
}

fn replace_ranges(text: &str, ranges: Vec<Range<usize>>, replace: impl Fn(&str) -> String) -> String {
    let mut replaced = String::new();
    let mut copied = 0;
    for range in merge(ranges) {
        replaced += &text[copied..range.start];
        copied = range.end;
        replaced += &replace(&text[range]);
    }
    replaced + &text[copied..]
}
