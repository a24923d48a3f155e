//! Reads Kafka's settings from a map or from properties text.

use super::edits::{ENTRY, Editor};
use super::value::{Data, Value};
use crate::edit::Operation;
use crate::{EditKind, EditSite, Location, Message, Settings, Sourced};

/// The settings in the argument `name` of the block at `at`.
pub(super) fn from_map(block: &Value, name: &str, at: &Location) -> Result<Settings, Message> {
    let Some(mut map) = block.argument(name)? else {
        // `configs` of `aws_msk_topic` is JSON.
        let (open, end) = if name == "configs" { ("jsonencode({", "})") } else { ("{", "}") };
        let (start, is_null) = (format!("{name} = {open}"), block.entries().is_some_and(|it| it.contains_key(name)));
        let site = EditSite::new(at.clone(), EditKind::Add, format!("{start} {ENTRY} {end}"));
        let site = match block.editor.as_deref() {
            Some(Editor::Block(block)) if !is_null => site.edited_by(block.add_map(&start, end)),
            _ => site,
        };
        return Ok(Settings { site: Some(site), ..Settings::default() });
    };
    let location = map.location(at).clone();
    let is_in_yaml = map.site.as_ref().is_some_and(|site| site.template.ends_with(": {value}"));
    if matches!(map.data, Data::Text(..)) {
        map = super::files::decode(&map, &location)?;
    }
    let entry = if is_in_yaml { "\"{name}\": \"{value}\"" } else { ENTRY };
    let addition =
        if let Some(Editor::Map(operation)) = map.editor.as_deref() { Some(operation.clone()) } else { None };
    let site = EditSite::new(location.clone(), EditKind::Add, entry).edited_by(addition);
    let mut settings = Settings { site: Some(site), ..Settings::default() };
    for (key, value) in map.entries().ok_or_else(|| Message::new(location.clone(), format!("`{name}` is not a map")))? {
        let value = value.clone()?;
        if !value.is_null() {
            settings.insert(key, value.source(value.text(&location)?.to_string(), &location));
        }
    }
    Ok(settings)
}

/// The settings in `server_properties`.
pub(super) fn from_text(value: &Value, at: &Location) -> Result<Settings, Message> {
    let at = value.location(at);
    let lines = if let Data::Text(_, lines) = &value.data { &**lines } else { &[] };
    let invalid = |_| Message::new(at.clone(), "`\\u` must be followed by four hexadecimal digits");
    let by_hand = EditSite::new(at.clone(), EditKind::Instruction, "set {name} = {value} in the server properties");
    let site = match lines.iter().find_map(|line| line.location.clone()) {
        Some(first) => {
            let location = if first.file == at.file { at.clone() } else { first };
            EditSite::new(location, EditKind::Add, "{name} = {value}")
        }
        None => by_hand.clone(),
    };
    let site = match value.editor.as_deref() {
        Some(Editor::Lines { operation, .. }) => site.edited_by([operation.clone()]),
        _ => site,
    };
    let mut settings = Settings::default();
    for property in scenario::parse_properties(&value.text(at)?).map_err(invalid)? {
        let text = property.value.trim().to_owned();
        let line = lines.get(property.line - 1).cloned().unwrap_or_default();
        let is_literal = line.inserted.is_none();
        let inserted = line.inserted.filter(|it| it.text(at).is_ok_and(|it| *it == text));
        let sourced = match (inserted, line.location) {
            (Some(inserted), _) if inserted.site.is_some() => inserted.source(text, at),
            (inserted, Some(location)) => {
                let operation = match inserted.as_ref().and_then(|it| it.editor.as_deref()) {
                    Some(Editor::Scalar(operation)) => Some(operation.clone()),
                    _ => is_literal.then(|| Operation::set_property(&location, "{value}")),
                };
                Sourced::at(text, location, "{name} = {value}").edited_by(operation)
            }
            (_, None) => value.source(text, at).with_site(Some(by_hand.clone())),
        };
        settings.insert(property.name, sourced);
    }
    Ok(Settings { site: Some(site), ..settings })
}
