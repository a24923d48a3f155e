//! Records where a value came from, and how to change it in the syntax of its file.

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;

use crate::edit::{Operation, Operations};
use crate::message::Location;

/// The origin of a value.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Origin {
    /// A line gives the value.
    Line(Location),
    /// The real system has this default. The text names its owner: "Kafka", "the image bitnami/kafka".
    Default(String),
    /// The files do not decide the value, so it is a guess. The text gives the reason: "no file names a broker".
    Assumed(String),
}

impl Origin {
    /// Whether the value is a guess.
    pub fn is_assumed(&self) -> bool {
        matches!(self, Origin::Assumed(_))
    }

    /// The line that gives the value, if there is one.
    pub fn location(&self) -> Option<&Location> {
        match self {
            Origin::Line(location) => Some(location),
            Origin::Default(_) | Origin::Assumed(_) => None,
        }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Origin::Line(location) => location.fmt(formatter),
            Origin::Default(owner) => write!(formatter, "default of {owner}"),
            Origin::Assumed(reason) => write!(formatter, "assumed: {reason}"),
        }
    }
}

/// A value with its origin.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Sourced<T> {
    /// The value.
    pub value: T,
    /// The line or the default that gives the value.
    pub origin: Origin,
    /// The place to write another value; `None` if no file has one.
    pub site: Option<EditSite>,
}

impl<T> Sourced<T> {
    /// A value from a line that `template` replaces (see [`EditSite::template`]).
    pub fn at(value: T, location: Location, template: impl Into<String>) -> Sourced<T> {
        let site = EditSite::new(location.clone(), EditKind::Replace, template);
        Sourced { value, origin: Origin::Line(location), site: Some(site) }
    }

    /// The default of `owner`.
    pub fn default_of(value: T, owner: impl Into<String>) -> Sourced<T> {
        Sourced { value, origin: Origin::Default(owner.into()), site: None }
    }

    /// A guess, with the reason why it is needed.
    pub fn assumed(value: T, reason: impl Into<String>) -> Sourced<T> {
        Sourced { value, origin: Origin::Assumed(reason.into()), site: None }
    }

    /// Replaces the place to write another value.
    pub fn with_site(self, site: Option<EditSite>) -> Sourced<T> {
        Sourced { site, ..self }
    }

    /// Gives the site the changes of text that carry out its edit.
    pub(crate) fn edited_by(self, operations: impl IntoIterator<Item = Operation>) -> Sourced<T> {
        Sourced { site: self.site.map(|site| site.edited_by(operations)), ..self }
    }

    /// Converts the value, and keeps its origin.
    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> Sourced<U> {
        Sourced { value: convert(self.value), origin: self.origin, site: self.site }
    }
}

/// The way in which an edit is applied.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum EditKind {
    /// The text replaces the entry in the line.
    Replace,
    /// The text is added to the block that begins in the line.
    Add,
    /// The text is a command, because the file is the output of a tool.
    Command,
    /// The text is an instruction, because the change takes more than one entry.
    Instruction,
}

/// The place to write a value, with the syntax of that place.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EditSite {
    /// The line to change.
    pub location: Location,
    /// The way in which the text is applied.
    pub kind: EditKind,
    /// The text without indentation. `{value}` stands for the value, `{name}` for the setting's name, and `{NAME}` for
    /// that name in upper case with `_` for `.`. A template never contains another value of the file.
    pub template: String,
    /// The changes of text, with the placeholders of the template.
    pub operations: Operations,
    /// The sites of the settings for which the format has a key of its own.
    pub cases: BTreeMap<&'static str, EditSite>,
}

impl EditSite {
    /// A site whose edits a person has to make.
    pub fn new(location: Location, kind: EditKind, template: impl Into<String>) -> EditSite {
        EditSite {
            location,
            kind,
            template: template.into(),
            operations: Operations::default(),
            cases: BTreeMap::new(),
        }
    }

    /// Sets the changes of text that carry out an edit.
    pub(crate) fn edited_by(self, operations: impl IntoIterator<Item = Operation>) -> EditSite {
        EditSite { operations: Operations(operations.into_iter().collect()), ..self }
    }

    /// The site of the setting `name`, in which only the value is left open.
    pub(crate) fn for_setting(&self, name: &str) -> EditSite {
        self.filled(name, "{value}")
    }

    /// The site whose edit is that of this name and value.
    pub(crate) fn filled(&self, name: &str, value: &str) -> EditSite {
        let Edit { location, kind, text, operations } = self.edit(name, value);
        EditSite { operations, ..EditSite::new(location, kind, text) }
    }

    /// Sets the sites that take the edits of some settings in place of this one.
    pub(crate) fn with_cases(self, cases: impl IntoIterator<Item = (&'static str, EditSite)>) -> EditSite {
        EditSite { cases: cases.into_iter().collect(), ..self }
    }

    /// Makes an edit change `other` too. If a person has to make either change, the person has to make both.
    pub(crate) fn include(&mut self, other: &EditSite) {
        if self.operations.is_empty() || other.operations.is_empty() {
            self.operations = Operations::default();
        } else {
            self.operations.0.extend(other.operations.0.iter().cloned());
        }
        for (name, case) in &mut self.cases {
            case.include(other.cases.get(name).unwrap_or(other));
        }
    }

    /// The edit that gives the setting `name` this value.
    pub fn edit(&self, name: &str, value: &str) -> Edit {
        if let Some(case) = self.cases.get(name) {
            return case.edit(name, value);
        }
        let variable = name.to_ascii_uppercase().replace('.', "_");
        let fill = |text: &str| text.replace("{name}", name).replace("{NAME}", &variable).replace("{value}", value);
        let (text, operations) = (fill(&self.template), self.operations.map_texts(&fill));
        Edit { location: self.location.clone(), kind: self.kind, text, operations }
    }
}

/// A change of a file, in the syntax of that file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
pub struct Edit {
    /// The line to change.
    pub location: Location,
    /// The way in which the text is applied.
    pub kind: EditKind,
    /// The text, such as `KAFKA_MIN_INSYNC_REPLICAS: 2`.
    pub text: String,
    /// The changes of text that [`Sources::apply`](crate::Sources::apply) makes.
    #[serde(skip)]
    pub operations: Operations,
}

impl Edit {
    /// An edit that a person has to make.
    pub fn new(location: Location, kind: EditKind, text: impl Into<String>) -> Edit {
        Edit { location, kind, text: text.into(), operations: Operations::default() }
    }
}
