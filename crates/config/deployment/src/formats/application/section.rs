//! Reads the typed keys of one client, binding or channel.

use super::document::{Entry, relaxed};
use super::environment::Environment;
use crate::reader::Reader;
use crate::{EditKind, EditSite, Message, Origin, Sourced};

/// The keys below some prefixes.
#[derive(Clone)]
pub(crate) struct Section<'a, 'b> {
    pub environment: &'b Environment<'a>,
    /// The prefixes in falling precedence. Changes are written below the first, so that they affect no other section.
    pub prefixes: Vec<String>,
    /// The entry that declares the section. New keys go into its file.
    pub declaration: &'a Entry,
    /// The owner of the defaults.
    pub owner: &'static str,
}

impl<'a> Section<'a, '_> {
    /// The same client's keys below other prefixes.
    pub fn at(&self, prefixes: Vec<String>) -> Self {
        Section { prefixes, ..*self }
    }

    pub fn origin(&self) -> Origin {
        Origin::Line(self.declaration.location.clone())
    }

    /// The whole key that is in effect, or else the section's own.
    pub fn key(&self, key: &str) -> String {
        let mut keys = self.prefixes.iter().map(|prefix| format!("{prefix}.{key}"));
        let is_set = |key: &String| [key, &format!("{key}.0")].iter().any(|it| self.environment.get(it).is_some());
        keys.find(is_set).unwrap_or_else(|| self.own_key(key))
    }

    fn own_key(&self, key: &str) -> String {
        format!("{}.{key}", self.prefixes[0])
    }

    pub fn entry(&self, key: &str) -> Option<&'a Entry> {
        self.environment.get(&self.key(key))
    }

    pub fn default<T>(&self, value: T) -> Sourced<T> {
        Sourced::default_of(value, self.owner)
    }

    /// A value that `parse` accepts. `expected` describes such values.
    fn parsed<T>(
        &self,
        key: &str,
        expected: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<Sourced<T>>, Message> {
        let Some(entry) = self.entry(key) else { return Ok(None) };
        let text = self.environment.resolve(entry)?;
        let invalid = || Message::new(entry.location.clone(), format!("`{}` must be {expected}", entry.key));
        let value = parse(&text.value).ok_or_else(invalid)?;
        Ok(Some(text.map(|_| value)))
    }

    pub fn flag(&self, key: &str, default: bool) -> Result<Sourced<bool>, Message> {
        let flag = self.parsed(key, "true or false", |text| match &*text.to_ascii_lowercase() {
            "true" | "on" | "yes" | "1" => Some(true),
            "false" | "off" | "no" | "0" => Some(false),
            _ => None,
        })?;
        Ok(flag.unwrap_or_else(|| self.default(default)))
    }

    /// A whole number within `range`.
    pub fn number(&self, key: &str, range: std::ops::RangeInclusive<i64>) -> Result<Option<Sourced<i64>>, Message> {
        let expected = format!("a whole number from {} to {}", range.start(), range.end());
        self.parsed(key, &expected, |text| text.parse().ok().filter(|number| range.contains(number)))
    }

    /// A count of at least `minimum`, whose site is the section's own key.
    pub fn count(&self, key: &str, minimum: u32) -> Result<Option<Sourced<u32>>, Message> {
        let count = self.number(key, minimum.into()..=i32::MAX.into())?;
        Ok(count.map(|count| count.map(|count| count as u32).with_site(Some(self.set(&[(key, "{value}")])))))
    }

    /// As [`Section::count`], with a default.
    pub fn count_or(&self, key: &str, minimum: u32, default: u32) -> Result<Sourced<u32>, Message> {
        let default = || self.default(default).with_site(Some(self.set(&[(key, "{value}")])));
        Ok(self.count(key, minimum)?.unwrap_or_else(default))
    }

    /// One of `choices`, in any letter case.
    pub fn choice(&self, key: &str, choices: &[&'static str]) -> Result<Option<Sourced<&'static str>>, Message> {
        let expected = format!("one of {}", choices.join(", "));
        self.parsed(key, &expected, |text| choices.iter().copied().find(|choice| relaxed(choice) == relaxed(text)))
    }

    /// A name. An unresolved one is replaced with `fallback`, because only the ties to other files depend on it.
    pub fn name(&self, key: &str, fallback: &str, reader: &mut Reader<'_>) -> String {
        match self.environment.value(&self.key(key)) {
            Ok(name) => name.map_or(fallback.to_owned(), |name| name.value),
            Err(error) => {
                let text = format!("{}, so `{}` is assumed", error.text, fallback.escape_debug());
                reader.warnings.push(Message { text, ..error });
                fallback.to_owned()
            }
        }
    }

    /// The site that gives at least one of the section's own keys a value.
    pub fn set(&self, changes: &[(&str, &str)]) -> EditSite {
        let site = |(key, value): &(&str, &str)| self.environment.site_of(&self.own_key(key), value, self.declaration);
        let mut sites: Vec<EditSite> = changes.iter().map(site).collect();
        if sites.len() == 1 {
            return sites.remove(0);
        }
        let changes: Vec<String> = changes.iter().map(|(key, value)| format!("{key} to {value}")).collect();
        let template = format!("below {}, set {}", self.prefixes[0], changes.join(" and "));
        let mut whole = EditSite::new(sites[0].location.clone(), EditKind::Instruction, template);
        whole.operations = sites[0].operations.clone();
        sites[1..].iter().for_each(|site| whole.include(site));
        whole
    }

    /// The site that removes a key, unless other sections share it.
    pub fn removal(&self, key: &str) -> Option<EditSite> {
        self.environment.get(&self.own_key(key)).map(Entry::removal)
    }

    /// The site of a change that no key makes.
    pub fn instruction(&self, template: &str) -> EditSite {
        EditSite::new(self.declaration.location.clone(), EditKind::Instruction, template)
    }
}
