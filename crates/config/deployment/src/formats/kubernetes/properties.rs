//! Reads a properties file of a pod, whose lines may come from several ConfigMaps and scripts.

use crate::edit::Operation;
use crate::shell::text::{Position, Text, UNKNOWN};
use crate::{EditKind, EditSite, Location, Message, Settings, Sourced};

/// The settings of a file, and warnings about the parts that are not known. `fallback` is the line that uses the file.
///
/// # Errors
/// If nothing of the file is known.
pub(super) fn read(text: &Text, fallback: &Location, warnings: &mut Vec<Message>) -> Result<Settings, Message> {
    let positions: Vec<Position> = text.lines().map(|(_, position)| position).collect();
    let position_of = |line: usize| positions.get(line.saturating_sub(1)).cloned().unwrap_or(text.position(0));
    let location_of = |line: usize| position_of(line).origin.location().unwrap_or(fallback).clone();
    let properties = scenario::parse_properties(text.as_str())
        .map_err(|line| Message::new(location_of(line), "this line has an invalid escape sequence"))?;
    let mut settings = Settings::default();
    for property in properties {
        let (position, name) = (position_of(property.line), property.name);
        if name.contains(UNKNOWN) || name.starts_with(['$', '{']) {
            let text = "this line of a configuration is known only in the running pod, and is left out";
            warnings.push(Message::new(location_of(property.line), text));
            continue;
        }
        let (value, template) = (property.value.trim().to_owned(), format!("{name}={{value}}"));
        let own_line = own_line(&position, &name);
        if let Some(location) = own_line {
            let addition = EditSite::new(location.clone(), EditKind::Add, "{name}={value}");
            settings.site = Some(addition.edited_by([Operation::insert_line(location, "{name}={value}")]));
        }
        let operation = own_line.map(|location| Operation::set_property(location, "{value}"));
        let operation = operation.or_else(|| position.replace(&format!("{name}={value}"), &template));
        let site = position.origin.location().map(|it| EditSite::new(it.clone(), EditKind::Replace, template));
        let site = site.map(|site| site.edited_by(operation));
        settings.insert(name, Sourced { value, origin: position.origin, site });
    }
    if let Some(gap) = text.gaps.first().filter(|_| settings.entries.is_empty()) {
        return Err(gap.clone());
    }
    warnings.extend(text.gaps.iter().map(|gap| Message {
        text: format!("{}; the settings that this may give are left out", gap.text),
        ..gap.clone()
    }));
    Ok(settings)
}

/// The line of a property, if that line of the manifest has nothing else.
fn own_line<'a>(position: &'a Position, name: &str) -> Option<&'a Location> {
    let (location, _, line) = position.line()?;
    (line.trim_start().starts_with(name) && !line.contains(['"', '\'', '\\', '>'])).then_some(location)
}
