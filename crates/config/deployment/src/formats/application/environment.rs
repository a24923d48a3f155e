//! Merges the active documents of an application, and resolves their placeholders.

use std::collections::BTreeMap;

use super::Framework;
use super::document::{Document, Entry, Position};
use crate::edit::Operation;
use crate::{EditSite, Message, Options, Origin, Sourced};

/// The maximum number of placeholders that one value expands, which also ends a cycle.
const MAX_PLACEHOLDERS: usize = 64;

/// The keys of an application that are in effect.
pub(crate) struct Environment<'a> {
    pub(super) framework: Framework,
    pub(super) documents: Vec<&'a Document>,
    entries: BTreeMap<&'a str, &'a Entry>,
    /// The number of placeholders that name each canonical key.
    references: BTreeMap<String, usize>,
    options: &'a Options,
}

impl<'a> Environment<'a> {
    /// A later document overrides an earlier one.
    pub fn new(framework: Framework, documents: Vec<&'a Document>, options: &'a Options) -> Environment<'a> {
        let all = || documents.iter().flat_map(|document| &document.entries);
        let entries = all().map(|entry| (entry.canonical.as_str(), entry)).collect();
        let mut references = BTreeMap::new();
        for rest in all().flat_map(|entry| entry.value.split("${").skip(1)) {
            *references.entry(framework.canonical(rest.split([':', '}']).next().unwrap_or(rest))).or_default() += 1;
        }
        Environment { framework, documents, entries, references, options }
    }

    /// The entry with this key in any spelling that the framework accepts.
    pub(super) fn entry(&self, key: &str) -> Option<&'a Entry> {
        self.entries.get(self.framework.canonical(key).as_str()).copied()
    }

    /// The entry with this key, unless its value is empty.
    pub fn get(&self, key: &str) -> Option<&'a Entry> {
        self.entry(key).filter(|entry| !entry.value.is_empty())
    }

    /// The first line among the entries with one of these keys, or below one.
    pub fn first(&self, keys: &[&str]) -> Option<&'a Entry> {
        let entries = keys.iter().flat_map(|key| self.get(key).into_iter().chain(self.below(key)));
        entries.min_by_key(|entry| &entry.location)
    }

    /// The resolved value of a key.
    pub fn value(&self, key: &str) -> Result<Option<Sourced<String>>, Message> {
        self.get(key).map(|entry| self.resolve(entry)).transpose()
    }

    /// The entries with a value whose keys continue `prefix`; all for an empty prefix.
    pub fn below(&self, prefix: &str) -> impl Iterator<Item = &'a Entry> + use<'a, '_> {
        let prefix = if prefix.is_empty() { String::new() } else { self.framework.canonical(prefix) + "." };
        let from = self.entries.range::<str, _>((std::ops::Bound::Included(&*prefix), std::ops::Bound::Unbounded));
        let entries = from.map(|(_, entry)| *entry);
        entries.take_while(move |entry| entry.canonical.starts_with(&prefix)).filter(|entry| !entry.value.is_empty())
    }

    /// The items of a list, which is written either with commas or with indexes.
    pub fn list(&self, key: &str) -> Result<Vec<String>, Message> {
        let indexed = (0..).map_while(|index| self.get(&format!("{key}.{index}")));
        let mut items = Vec::new();
        for entry in self.get(key).into_iter().chain(indexed) {
            let text = self.resolve(entry)?.value;
            items.extend(text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(String::from));
        }
        Ok(items)
    }

    /// The value that `--var` or the process's environment gives a key.
    pub fn variable(&self, name: &str) -> Option<&'a String> {
        let upper = name.to_ascii_uppercase().replace(['.', '-'], "_");
        let sources = [&self.options.variables, &self.options.environment];
        sources.into_iter().find_map(|source| source.get(name).or_else(|| source.get(&upper)))
    }

    /// The value of an entry with its placeholders replaced, at the line that decides it.
    pub fn resolve(&self, entry: &'a Entry) -> Result<Sourced<String>, Message> {
        let value = self.expand(&entry.value, entry, &mut { MAX_PLACEHOLDERS })?;
        let (decider, site) = self.decider(entry, "{value}");
        Ok(Sourced { value, origin: Origin::Line(decider.location.clone()), site: Some(site) })
    }

    /// The entry that decides the value of `entry`, and the site that changes that value to `value`.
    pub(super) fn decider(&self, mut entry: &'a Entry, value: &str) -> (&'a Entry, EditSite) {
        // A key that others refer to as well keeps its value, and the reference to it is replaced.
        let mut reference = None;
        for _ in 0..MAX_PLACEHOLDERS {
            let Some(Placeholder { before: "", name, after: "", .. }) = Placeholder::find(&entry.value) else { break };
            let Some(target) = self.get(name).filter(|_| self.variable(name).is_none()) else { break };
            if self.references.get(&target.canonical).is_some_and(|count| *count > 1) {
                reference = reference.or(Some(entry));
            }
            entry = target;
        }
        let site = match Placeholder::find(&entry.value) {
            Some(Placeholder { before: "", name, default: Some(default), after: "" })
                if self.variable(name).is_none() && reference.is_none() =>
            {
                let new = format!("${{{name}:{value}}}");
                let is_plain = !default.contains('$') && !matches!(entry.position, Position::NotEditable);
                let operation = is_plain.then(|| Operation::replace_in_line(&entry.location, &entry.value, &new));
                entry.replacement(&new).edited_by(operation)
            }
            // The value comes from outside the file, where it has to be changed.
            _ if entry.value.contains("${") || entry.value.starts_with('@') => {
                reference.unwrap_or(entry).replacement(value).edited_by(None)
            }
            _ => reference.unwrap_or(entry).replacement(value),
        };
        (entry, site)
    }

    fn expand(&self, mut text: &str, entry: &Entry, budget: &mut usize) -> Result<String, Message> {
        let error = |text: String| Message::new(entry.location.clone(), text);
        let unresolved = |name: &str| {
            // Only a plain name is quoted: other text between the delimiters could be a part of a password.
            let name = if is_name(name) { name } else { "NAME" };
            error(format!("`{}` depends on the placeholder `{name}`, which has no value", entry.key))
                .help(format!("pass --var {name}=VALUE"))
        };
        if let Some(name) = text.strip_prefix('@').and_then(|it| it.strip_suffix('@')).filter(|name| is_name(name)) {
            return self.options.variables.get(name).cloned().ok_or_else(|| unresolved(name));
        }
        let mut expanded = String::new();
        while let Some(Placeholder { before, name, default, after }) = Placeholder::find(text) {
            *budget = budget.checked_sub(1).ok_or_else(|| {
                error(format!("`{}` expands more than the limit of {MAX_PLACEHOLDERS} placeholders", entry.key))
                    .help("check for placeholders that refer to each other")
            })?;
            let name = self.expand(name, entry, budget)?;
            let target = self.entry(&name).map(|target| target.value.as_str());
            expanded += before;
            expanded += &match (self.variable(&name), target.or(default)) {
                (Some(value), _) => value.clone(),
                (None, Some(text)) => self.expand(text, entry, budget)?,
                (None, None) => return Err(unresolved(&name)),
            };
            text = after;
        }
        Ok(expanded + text)
    }
}

fn is_name(text: &str) -> bool {
    (1..=100).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
}

/// The first `${name}` or `${name:default}` of a text.
struct Placeholder<'a> {
    before: &'a str,
    name: &'a str,
    default: Option<&'a str>,
    after: &'a str,
}

impl Placeholder<'_> {
    fn find(text: &str) -> Option<Placeholder<'_>> {
        let (before, rest) = text.split_once("${")?;
        let (mut depth, mut colon) = (0_usize, None);
        for (index, character) in rest.char_indices() {
            match character {
                '{' => depth += 1,
                ':' if depth == 0 => colon = colon.or(Some(index)),
                '}' if depth == 0 => {
                    let (name, after) = (&rest[..colon.unwrap_or(index)], &rest[index + 1..]);
                    return Some(Placeholder { before, name, default: colon.map(|it| &rest[it + 1..index]), after });
                }
                '}' => depth -= 1,
                _ => {}
            }
        }
        None
    }
}
