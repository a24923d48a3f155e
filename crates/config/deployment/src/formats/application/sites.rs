//! Finds the places at which the keys of an application are changed, added and removed.

use super::Framework;
use super::document::{Entry, Position};
use super::environment::Environment;
use crate::edit::Operation;
use crate::{EditKind, EditSite, Location};

impl Entry {
    /// The site that replaces the whole value with `value`.
    pub(super) fn replacement(&self, value: &str) -> EditSite {
        let operation = match &self.position {
            Position::Property { last_line, .. } if *last_line == self.location.line => {
                Some(Operation::set_property(&self.location, value))
            }
            Position::InMap { map, key } => Some(Operation::set(map, &[key], value)),
            _ => None,
        };
        EditSite::new(self.location.clone(), EditKind::Replace, format!("{}{value}", self.assignment))
            .edited_by(operation)
    }

    /// The site that removes the entry.
    pub fn removal(&self) -> EditSite {
        let operation = match &self.position {
            Position::Property { bytes, .. } => Some(Operation::splice(&self.location.file, bytes.clone(), "")),
            Position::InMap { map, key } => Some(Operation::remove(map, &[key])),
            Position::NotEditable => None,
        };
        EditSite::new(self.location.clone(), EditKind::Instruction, format!("remove {}", self.key)).edited_by(operation)
    }
}

impl<'a> Environment<'a> {
    /// The place to add a setting of Kafka below `prefix`, in the file of `beside`.
    pub fn site_below(&self, prefix: &str, beside: &Entry) -> EditSite {
        if self.framework == Framework::Spring || matches!(beside.position, Position::Property { .. }) {
            return self.addition(&format!("{prefix}.{{name}}"), "{value}", beside);
        }
        // Each part of a name is a map of its own, so each name has its own path.
        let is_client = |scope| matches!(scope, plan::Scope::Producer | plan::Scope::Consumer);
        let names = plan::kafka::all_settings().filter(|setting| is_client(setting.scope)).map(|setting| setting.name);
        let cases = names.map(|name| (name, self.addition(&format!("{prefix}.{name}"), "{value}", beside)));
        let template = format!("set {prefix}.{{name}} to {{value}}");
        EditSite::new(beside.location.clone(), EditKind::Instruction, template).with_cases(cases)
    }

    /// The site that gives a key a value: in its line if it has one, and else in the file of `beside`.
    pub fn site_of(&self, key: &str, value: &str, beside: &Entry) -> EditSite {
        match self.entry(key) {
            Some(entry) => self.decider(entry, value).1,
            None => self.addition(key, value, beside),
        }
    }

    /// Adds a key to the innermost YAML map that its start names, or else after the property `beside`.
    fn addition(&self, key: &str, value: &str, beside: &Entry) -> EditSite {
        let parts: Vec<&str> = key.split('.').collect();
        for length in (0..parts.len()).rev() {
            let (start, rest) = (self.framework.canonical(&parts[..length].join(".")), &parts[length..]);
            let mut maps = self.documents.iter().rev().filter_map(|document| document.maps.get(&start));
            let Some((location, map)) = maps.find(|(location, _)| location.file == beside.location.file) else {
                continue;
            };
            // Quarkus puts quotes around a YAML key with dots, which makes it another key.
            let dotted = rest.join(".");
            let path = if self.framework == Framework::Quarkus { rest } else { &[dotted.as_str()] };
            let template = format!("{}: {value}{}", path.join(": { "), " }".repeat(path.len() - 1));
            let operation = (!map.is_shared).then(|| Operation::set(map, path, value));
            return EditSite::new(location.clone(), EditKind::Add, template).edited_by(operation);
        }
        let profile = beside.assignment.split_inclusive('.').next().filter(|start| start.starts_with('%'));
        let line = format!("{}{key}={value}", profile.unwrap_or_default());
        let operation = match beside.position {
            Position::Property { last_line, .. } => {
                Some(Operation::insert_line(&Location { line: last_line, ..beside.location.clone() }, &line))
            }
            _ => None,
        };
        EditSite::new(beside.location.clone(), EditKind::Add, line).edited_by(operation)
    }
}
