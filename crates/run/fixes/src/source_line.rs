//! Finds the line on which a candidate's setting is written: in the scenario's file, or in those of its deployment.

use std::fmt;

use plan::Plan;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::Source;
use crate::candidate::Candidate;

/// The candidates that one change of one line carries out, such as those of all topics that inherit a setting.
pub struct Edit<'a> {
    pub first: &'a Candidate,
    others: usize,
    /// For example `kafka.yaml:12`.
    place: Option<String>,
}

impl fmt::Display for Edit<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.first.describe())?;
        if self.others > 0 {
            write!(f, " and {} more", self.others)?;
        }
        self.place.iter().try_for_each(|place| write!(f, " ({place})"))
    }
}

pub fn edits<'a>(plan: &Plan, candidates: &'a [Candidate], source: Option<Source<'_>>) -> Vec<Edit<'a>> {
    let mut edits: Vec<Edit<'a>> = Vec::new();
    for candidate in candidates {
        let recorded = plan.origin.line_of(&candidate.path(&candidate.settings[0].0)).map(ToString::to_string);
        let is_same = |edit: &&mut Edit<'_>| {
            recorded.is_some() && edit.place == recorded && edit.first.settings == candidate.settings
        };
        match edits.iter_mut().find(is_same) {
            Some(edit) => edit.others += 1,
            None => {
                let written = || source.and_then(|(file, text)| Some(format!("{file}:{}", line_of(text, candidate)?)));
                edits.push(Edit { first: candidate, others: 0, place: recorded.or_else(written) });
            }
        }
    }
    edits
}

/// The line of the candidate's first key, from 1. If the file leaves that key at its default, the line of the element's name.
fn line_of(text: &str, candidate: &Candidate) -> Option<usize> {
    let document = DeTable::parse(text).ok()?;
    let section = document.get_ref().get(candidate.section)?;
    let table = match section.get_ref().as_array() {
        Some(elements) => {
            let mut tables = elements.iter().filter_map(|element| element.get_ref().as_table());
            tables.find(|table| table.get("name").and_then(|name| name.get_ref().as_str()) == Some(&candidate.name))?
        }
        None => section.get_ref().as_table()?,
    };
    let value = find(table, &candidate.settings[0].0).or_else(|| table.get("name")).unwrap_or(section);
    Some(text[..value.span().start].matches('\n').count() + 1)
}

/// A key such as `config.min.insync.replicas` may be written as nested tables, or with quotes around some of its dots.
fn find<'a, 'text>(table: &'a DeTable<'text>, path: &str) -> Option<&'a Spanned<DeValue<'text>>> {
    table.iter().find_map(|(key, value)| match path.strip_prefix(key.get_ref().as_ref())? {
        "" => Some(value),
        rest => find(value.get_ref().as_table()?, rest.strip_prefix('.')?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_is_found_however_its_key_is_written_and_a_default_at_its_table() {
        let text = "[[topic]]\nname = 'a'\nconfig.min.insync.replicas = 1\n[[topic]]\nname = 'b'\n\nconfig = { 'min.insync.replicas' = 1 }\n[[topic]]\nname = 'c'";
        let line = |name| line_of(text, &Candidate::of("topic", name).config(("min.insync.replicas", "2")));
        assert_eq!(["a", "b", "c", "d"].map(line), [Some(3), Some(7), Some(9), None]);
    }
}
