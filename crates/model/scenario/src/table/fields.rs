//! Reads the keys that are declared with a field, without a rule of their own.

use plan::keys::{Declaration, Section, ValueSource};
use plan::{Bandwidth, Distribution, Duration, Latency, Range, Rate, Ratio, Size, System};

use super::Table;
use super::report::Report;
use super::values::{Read, integer, one_of};
use crate::syntax::document::Item;

impl<'d> Table<'d> {
    /// Sets those fields of a struct that are keys of this table. A missing or invalid key leaves its field as it is.
    pub(crate) fn fields<S: Section>(&mut self, section: &mut S, report: &mut Report) {
        for field in S::FIELD_KEYS {
            if let Some(item) = self.field_value(field.declaration, report.system) {
                (field.read)(section, &mut FieldValue { item, key: field.declaration, report });
            }
        }
    }

    /// A struct with the fields that [`Table::fields`] reads. All others are blank.
    pub(crate) fn section<S: Section>(&mut self, report: &mut Report) -> S {
        let mut section = S::blank();
        self.fields(&mut section, report);
        section
    }

    /// The value of a key, if the table may have that key with this system.
    fn field_value(&mut self, key: &Declaration, system: System) -> Option<&'d Item> {
        if !self.declared(system)?.has_key(key.name) {
            return None;
        }
        Some(&self.entry(key.name)?.item)
    }
}

/// The value of one key in the document.
struct FieldValue<'a> {
    item: &'a Item,
    key: &'a Declaration,
    report: &'a mut Report,
}

impl FieldValue<'_> {
    fn read<T: Read>(&mut self) -> Option<T> {
        T::read_within(self.item, self.key.name, self.key.limit, self.report)
    }
}

impl ValueSource for FieldValue<'_> {
    fn boolean(&mut self) -> Option<bool> {
        self.read()
    }

    fn count(&mut self) -> Option<u32> {
        self.read()
    }

    fn number(&mut self) -> Option<u64> {
        self.read()
    }

    fn text(&mut self) -> Option<String> {
        self.read()
    }

    fn texts(&mut self) -> Option<Vec<String>> {
        self.read()
    }

    fn duration(&mut self) -> Option<Duration> {
        self.read()
    }

    fn rate(&mut self) -> Option<Rate> {
        self.read()
    }

    fn size(&mut self) -> Option<Size> {
        self.read()
    }

    fn ratio(&mut self) -> Option<Ratio> {
        self.read()
    }

    fn bandwidth(&mut self) -> Option<Bandwidth> {
        self.read()
    }

    fn latency(&mut self) -> Option<Latency> {
        self.read()
    }

    fn range(&mut self) -> Option<Range> {
        self.read()
    }

    fn distribution(&mut self) -> Option<Distribution> {
        self.read()
    }

    fn integer(&mut self, min: i64, max: i64) -> Option<i64> {
        integer(self.item, self.key.name, self.key.limit, (min, max), self.report)
    }

    fn choice(&mut self, names: &[&str]) -> Option<usize> {
        let indexes: Vec<(&str, usize)> = names.iter().copied().zip(0..).collect();
        one_of(self.item, &format!("value for `{}`", self.key.name), &indexes, self.report)
    }
}
