//! Applies all operations on one file.

use super::changes::Changes;
use super::keyed::Keyed;
use super::layout::Layout;
use super::lines::LineChanges;
use super::operation::{Operation, Step};
use super::writer::{self, Copies};
use super::{OVERLAP, Refusal};
use crate::syntax::splice::{self, Splice, Text};
use crate::{Location, Message};

/// The error for an edit that cannot be applied.
pub(crate) fn refused(location: &Location, refusal: Refusal) -> Message {
    Message::new(location.clone(), format!("this edit cannot be applied, because {refusal}")).help("make it by hand")
}

/// Returns the text after at least one operation. Each comes with the location of its edit.
pub(crate) fn apply(text: &str, operations: &[(&Location, &Operation)]) -> Result<String, Message> {
    let text = Text::new(text);
    let (mut lines, mut on_values) = (LineChanges::new(&text), Vec::new());
    for (location, operation) in operations {
        let result = match &operation.step {
            Step::Value { .. } | Step::Copy { .. } => {
                on_values.push((*location, *operation));
                Ok(())
            }
            Step::SetProperty { line, value } => lines.set_property(*line, value),
            Step::InsertLine { line, text } => lines.insert_line(*line, text),
            Step::ReplaceInLine { line, old, new } => lines.replace_in_line(*line, old, new),
            Step::Splice { start, end, text } => lines.splice(*start..*end, text),
            Step::Invalid(refusal) => Err(*refusal),
        };
        result.map_err(|refusal| refused(location, refusal))?;
    }
    let mut splices = lines.into_splices();
    if !on_values.is_empty() {
        splices.extend(change_values(&text, &on_values, &splices)?);
    }
    let overlap = |offset| refused(&at(&text, operations[0].1, offset), OVERLAP);
    splice::apply(text.all, 0..text.all.len(), splices).map_err(overlap)
}

fn at(text: &Text<'_>, operation: &Operation, offset: usize) -> Location {
    Location { file: operation.file.clone(), line: text.number(offset) }
}

/// The splices of the operations on YAML or JSON. Copies also get the splices of `others`.
fn change_values(
    text: &Text<'_>,
    operations: &[(&Location, &Operation)],
    others: &[Splice],
) -> Result<Vec<Splice>, Message> {
    let mut layout = Layout::new(text).map_err(|refusal| refused(operations[0].0, refusal))?;
    let (mut changes, mut copies) = (Changes::default(), Copies::new());
    for (location, operation) in operations {
        let Step::Value { address, path, action } = &operation.step else { continue };
        let result = layout.find(*address).and_then(|id| changes.apply(&layout, id, path, action));
        result.map_err(|refusal| refused(location, refusal))?;
    }
    for (location, operation) in operations {
        let Step::Copy { map, key, new_key, changes: settings } = &operation.step else { continue };
        let result = layout.find(*map).and_then(|map| {
            let id = *layout.own(map, key).last().ok_or("the map does not have the entry to copy")?;
            if changes.has_key(&layout, map, new_key) {
                return Err("the map already has an entry with the new name");
            }
            let copy = writer::copy(&layout, &changes, others, (id, new_key), settings)?;
            copies.entry(id).or_insert_with(Keyed::new).insert(new_key, copy);
            Ok(())
        });
        result.map_err(|refusal| refused(location, refusal))?;
    }
    let splices = writer::write(&layout, &changes, &copies, None);
    splices.map_err(|(offset, refusal)| refused(&at(text, operations[0].1, offset), refusal))
}
