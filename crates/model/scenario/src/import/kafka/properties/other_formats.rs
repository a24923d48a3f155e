//! Recognises files in other formats. Java's grammar accepts almost any text, and would read a part of their settings.

use plan::Problem;

use crate::systems::kafka::properties::format::Property;

/// Checks the first line of each property for signs of another format.
///
/// # Errors
/// The first line with such a sign, from 1.
pub(super) fn check(lines: &[&str], properties: &[Property]) -> Result<(), (usize, Problem)> {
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
            _ if is_nested || text == "---" || text.starts_with("- ") => "YAML",
            _ if is_section && sections > 1 => "TOML, or INI with several sections",
            Some('{' | '[') if index == 0 && (!is_section || text.contains('{') || text.contains('"')) => "JSON",
            Some('<') if index == 0 => "XML",
            _ => continue,
        };
        let help = "copy the settings of one broker, topic or client into a file of NAME=VALUE lines";
        return Err((
            property.line,
            Problem::with_help(format!("this looks like {format}, and only properties files are read"), help),
        ));
    }
    Ok(())
}
