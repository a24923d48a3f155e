//! Reads the output of `kafka-topics --describe` and `kafka-configs --describe`. One file may have both.

mod configs;
mod topics;

use super::unknown::is_document_or_script;
use super::{File, Format};
use crate::kafka::Part;
use crate::reader::Reader;
use crate::{EditKind, EditSite, Location, Message};

pub(super) const FORMAT: Format = Format { name: "output of Kafka's tools", recognises, read };

fn recognises(file: &File<'_>) -> bool {
    let text = &file.input.text;
    let has_header = text.lines().any(|line| configs::Entity::of_header(line).is_some());
    (has_header || topics::is_description(text)) && (!file.input.is_from_folder || is_mostly_output(text))
}

/// Whether a text is more than a document or a program that quotes some output.
fn is_mostly_output(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    let signs = ["topic:", "configs for ", "sensitive=", "|", "--"];
    let lines = || lower.lines().filter(|line| !line.trim().is_empty());
    let output_lines = lines().filter(|line| signs.iter().any(|sign| line.contains(sign))).count();
    2 * output_lines >= lines().count() && !is_document_or_script(text)
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let mut part = Part::default();
    for File { input, .. } in files {
        let rest = configs::read(input, &mut part);
        if topics::is_description(&rest) {
            part.topics.extend(topics::read(input, &rest, &mut reader.warnings)?);
        }
    }
    reader.kafka.push(part);
    Ok(())
}

/// The command that changes a setting of the entity that `selector` names.
fn alter_command(location: Location, selector: &str) -> EditSite {
    let template =
        format!("kafka-configs --bootstrap-server HOST:9092 --alter {selector} --add-config {{name}}={{value}}");
    EditSite::new(location, EditKind::Command, template)
}

fn topic_selector(name: &str) -> String {
    format!("--entity-type topics --entity-name {name}")
}
