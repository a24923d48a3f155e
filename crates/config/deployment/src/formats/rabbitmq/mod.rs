//! Reads RabbitMQ's definitions and `rabbitmq.conf`, the resources of its operators, and the values of Bitnami's chart.

mod chart;
mod commands;
mod configuration;
mod definitions;
mod entries;
mod json;
mod operator;
mod sites;

use std::path::Path;

pub(super) use self::chart::FORMAT as HELM_VALUES;
pub(super) use self::commands::apply as apply_command;
use self::configuration::Templates;
pub(super) use self::operator::FORMAT as OPERATOR;
use super::Format;
use crate::rabbitmq::Part;
use crate::reader::Reader;
use crate::syntax::embedded;
use crate::syntax::yaml::Node;
use crate::{FileSummary, Input, Message};

pub(super) const DEFINITIONS: Format = Format {
    name: "RabbitMQ definitions",
    recognises: |file| definitions::recognises(&file.input.text),
    read: |files, reader| files.iter().try_for_each(|file| read_definitions(file.input, reader)),
};
pub(super) const CONFIGURATION: Format = Format {
    name: "rabbitmq.conf",
    recognises: |file| configuration::recognises(&file.input.text),
    read: |files, reader| {
        let has_definitions = has_definitions(reader);
        files.iter().try_for_each(|file| read_configuration(file.input, has_definitions, reader))
    },
};

fn has_definitions(reader: &Reader<'_>) -> bool {
    reader.summaries.iter().any(|summary| summary.format == DEFINITIONS.name)
}

fn read_definitions(input: &Input, reader: &mut Reader<'_>) -> Result<(), Message> {
    let definitions = definitions::read(input, reader)?;
    reader.rabbitmq.push(Part { definitions, ..Part::default() });
    Ok(())
}

fn read_configuration(input: &Input, has_definitions: bool, reader: &mut Reader<'_>) -> Result<(), Message> {
    let mut part = Part::default();
    configuration::read(input, Templates::Refused, &mut part)?;
    // The path is one on the node, so the file is looked for beside this one.
    let name = part.loaded_file.as_ref().and_then(|path| Path::new(&path.value).file_name());
    let beside = name.map(|name| input.path.with_file_name(name));
    reader.rabbitmq.push(part);
    beside.filter(|_| !has_definitions).map_or(Ok(()), |path| read_referenced(&path, reader).map(drop))
}

/// Reads a file that another one refers to, unless it has been read. Returns whether it is one of RabbitMQ's files.
pub(super) fn read_referenced(path: &Path, reader: &mut Reader<'_>) -> Result<bool, Message> {
    let shown = path.display().to_string();
    if reader.summaries.iter().any(|summary| summary.path == shown) {
        return Ok(true);
    }
    let Ok(Some(text)) = reader.files.read(path) else { return Ok(false) };
    let input = Input { path: path.into(), text, is_from_folder: false };
    if definitions::recognises(&input.text) {
        reader.summaries.push(FileSummary { path: shown, format: DEFINITIONS.name });
        read_definitions(&input, reader)?;
    } else if configuration::recognises(&input.text) {
        reader.summaries.push(FileSummary { path: shown, format: CONFIGURATION.name });
        read_configuration(&input, has_definitions(reader), reader)?;
    } else {
        return Ok(false);
    }
    Ok(true)
}

/// Reads a scalar of YAML, such as an entry of a ConfigMap, if it has definitions or a `rabbitmq.conf`, and adds it to
/// `part`. Returns whether it has.
pub(crate) fn read_embedded(scalar: &Node, part: &mut Part, reader: &mut Reader<'_>) -> Result<bool, Message> {
    let Some(input) = embedded::input(scalar) else { return Ok(false) };
    if definitions::recognises(&input.text) {
        part.definitions.append(definitions::read(&input, reader)?);
    } else if configuration::recognises(&input.text) {
        configuration::read(&input, Templates::Refused, part)?;
    } else {
        return Ok(false);
    }
    Ok(true)
}

/// Whether a text has the syntax of a template or of a variable.
fn is_template(text: &str) -> bool {
    ["{{", "{%", "${", "$(", "<%"].iter().any(|marker| text.contains(marker))
}

fn template_error(location: crate::Location) -> Message {
    Message::new(location, "this line is a template").help("render the template, and pass the result")
}
