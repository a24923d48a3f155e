//! Recognises files in other formats. Java's grammar accepts almost any text, and would read a part of their settings.

use plan::Problem;

use crate::systems::kafka::properties::format::Property;

/// A format that is not that of properties.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Yaml,
    Toml,
    Json,
    Xml,
}

impl Format {
    pub(super) fn name(self) -> &'static str {
        match self {
            Format::Yaml => "YAML",
            Format::Toml => "TOML",
            Format::Json => "JSON",
            Format::Xml => "XML",
        }
    }
}

/// Checks the first line of each property for signs of another format.
///
/// # Errors
/// The first line with such a sign, from 1.
pub(super) fn check(lines: &[&str], properties: &[Property]) -> Result<(), (usize, Problem)> {
    let Some((line, format)) = find(lines, properties) else { return Ok(()) };
    let help = "copy the settings of one broker, topic or client into a file of NAME=VALUE lines";
    let format = if format == Format::Toml { "TOML, or INI with several sections" } else { format.name() };
    Err((line, Problem::with_help(format!("this looks like {format}, and only properties files are read"), help)))
}

/// The first line with a sign of another format, from 1, and the name of that format.
pub(super) fn find(lines: &[&str], properties: &[Property]) -> Option<(usize, Format)> {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let mut sections = 0;
    for (index, property) in properties.iter().enumerate() {
        let line = lines[property.line - 1];
        let next = properties.get(index + 1).map(|next| lines[next.line - 1]);
        let text = line.split(" #").next().unwrap_or(line).trim();
        // `name:` alone, or with an anchor or the header of a block, and then a line that is indented further.
        let opens_block = text.split_once(':').is_some_and(|(name, value)| {
            !name.contains('=') && (value.is_empty() || [" &", " |", " >"].iter().any(|it| value.starts_with(it)))
        });
        let is_nested = opens_block && next.is_some_and(|next| indent(next) > indent(line));
        let is_section = text.starts_with('[') && text.ends_with(']');
        sections += usize::from(is_section);
        let format = match text.chars().next() {
            _ if is_nested || text == "---" || text.starts_with("- ") => Format::Yaml,
            _ if is_section && sections > 1 => Format::Toml,
            Some('{' | '[') if index == 0 && (!is_section || text.contains('{') || text.contains('"')) => Format::Json,
            Some('<') if index == 0 => Format::Xml,
            _ => continue,
        };
        return Some((property.line, format));
    }
    None
}
