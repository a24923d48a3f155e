//! Reads the values of attributes as Spring does, and builds the edits that change them.

use std::ops::Range;

use super::Configuration;
use super::xml::{Attribute, Element};
use crate::edit::Operation;
use crate::{EditKind, EditSite, Location, Message, Options, Origin, Sourced};

/// Reads the attributes of one file, and collects the remarks about it.
pub(super) struct Values<'a> {
    pub file: &'a Configuration<'a>,
    pub options: &'a Options,
    pub warnings: Vec<Message>,
    pub ineffective: Vec<Message>,
}

/// A value with the attribute that gives it.
pub(super) type Given<'e, T> = Option<(T, &'e Attribute)>;

impl Values<'_> {
    pub fn warn(&mut self, location: &Location, text: impl Into<String>) {
        self.warnings.push(Message::new(location.clone(), text));
    }

    pub fn no_effect(&mut self, location: &Location, subject: &str, text: impl Into<String>, help: impl Into<String>) {
        self.ineffective.push(Message::new(location.clone(), text).about(subject).help(help));
    }

    /// The attribute `name`, if it is a switch in the position `expected`.
    pub fn switch<'e>(
        &mut self,
        element: &'e Element,
        name: &str,
        expected: bool,
    ) -> Result<Option<&'e Attribute>, Message> {
        let given = self.parse(element, name, "true or false", |text| match text {
            "true" | "on" | "yes" | "1" => Some(true),
            "false" | "off" | "no" | "0" => Some(false),
            _ => None,
        })?;
        Ok(given.filter(|(value, _)| *value == expected).map(|(_, attribute)| attribute))
    }

    /// A count or a time. A negative number turns a setting off, and is left out.
    pub fn number<'e>(&mut self, element: &'e Element, name: &str) -> Result<Given<'e, u64>, Message> {
        let given = self.parse(element, name, "a whole number without a unit", |text| text.parse::<i64>().ok())?;
        Ok(given.and_then(|(number, attribute)| Some((u64::try_from(number).ok()?, attribute))))
    }

    /// A size in bytes. Zero is no limit, and is left out.
    pub fn size<'e>(&mut self, element: &'e Element, name: &str) -> Result<Given<'e, u64>, Message> {
        let given = self.parse(element, name, "a whole number of b, kb, mb or gb", |text| {
            let (digits, unit) = text.split_at(text.find(|it: char| !it.is_ascii_digit()).unwrap_or(text.len()));
            let unit = unit.trim_start();
            let power = ["", "k", "m", "g"].iter().position(|it| *it == unit.strip_suffix('b').unwrap_or(unit))?;
            digits.parse::<u64>().ok()?.checked_mul(1 << (10 * power))
        })?;
        Ok(given.filter(|(bytes, _)| *bytes > 0))
    }

    /// Converts an attribute's value, which `convert` gets in lower case and without placeholders.
    pub fn parse<'e, T>(
        &mut self,
        element: &'e Element,
        name: &str,
        expected: &str,
        convert: impl Fn(&str) -> Option<T>,
    ) -> Result<Given<'e, T>, Message> {
        let Some(attribute) = element.attribute(name) else { return Ok(None) };
        let value = convert(&self.resolve(attribute)?.trim().to_ascii_lowercase()).ok_or_else(|| {
            Message::new(attribute.location.clone(), format!("{name} must be {expected}"))
                .help("write the value itself; if this is a template, pass the rendered file")
        })?;
        Ok(Some((value, attribute)))
    }

    /// Replaces each `${name}` and `${name:default}`.
    fn resolve(&mut self, attribute: &Attribute) -> Result<String, Message> {
        let (mut resolved, mut rest) = (String::new(), attribute.value.as_str());
        while let Some((before, (placeholder, after))) =
            rest.split_once("${").and_then(|(before, tail)| Some((before, tail.split_once('}')?)))
        {
            let (name, default) = placeholder.split_once(':').map_or((placeholder, None), |it| (it.0, Some(it.1)));
            let remark = |text: &str| {
                Message::new(attribute.location.clone(), format!("the placeholder of {} {text}", attribute.name))
                    .help(format!("pass the broker's value with --var {name}=VALUE"))
            };
            let given = self.options.variables.get(name).cloned().or_else(|| (self.file.environment)(name));
            let value = match (given, default) {
                (Some(value), _) => value,
                (None, Some(default)) => {
                    self.warnings.push(remark("is taken to have its default"));
                    default.to_owned()
                }
                (None, None) => return Err(remark("has no value")),
            };
            resolved.extend([before, &value]);
            rest = after;
        }
        Ok(resolved + rest)
    }

    /// A value that an attribute gives. Its site writes `safe` instead.
    pub fn of_attribute<T>(&self, value: T, attribute: &Attribute, safe: &str) -> Sourced<T> {
        let Attribute { name, location, range, .. } = attribute;
        // A placeholder may have other values in other environments.
        let site = if attribute.value.contains("${") {
            let text = format!("give the placeholder of {name} the value {safe}");
            EditSite::new(location.clone(), EditKind::Instruction, text)
        } else {
            let old = &self.file.input.text[range.clone()];
            let (start, quote) = (old.find(['"', '\'']).unwrap_or_default(), &old[old.len() - 1..]);
            let operation = self.replace(range.clone(), location, &format!("{}{quote}{safe}{quote}", &old[..start]));
            EditSite::new(location.clone(), EditKind::Replace, format!("{name}=\"{safe}\"")).edited_by([operation])
        };
        Sourced { value, origin: Origin::Line(location.clone()), site: Some(site) }
    }

    /// A value that an element gives. Its site changes the element's name to `start`, which may end with attributes.
    pub fn of_element<T>(&self, value: T, element: &Element, start: &str) -> Sourced<T> {
        let Element { name, location, range, .. } = element;
        let text = &self.file.input.text[range.clone()];
        let tag = text.split(|it: char| it.is_whitespace() || it == '/' || it == '>').next().unwrap_or(text);
        let prefix = tag.strip_suffix(name.as_str()).unwrap_or("<");
        let mut operations =
            vec![self.replace(range.start..range.start + tag.len(), location, &[prefix, start].concat())];
        let new_name = start.split(' ').next().unwrap_or(start);
        let end_tag = format!("</{}", &tag[1..]);
        if let Some(index) = text.rfind(&end_tag).filter(|_| new_name != name) {
            let line = Location { line: location.line + text[..index].matches('\n').count(), ..location.clone() };
            let range = range.start + index..range.start + index + end_tag.len();
            operations.push(self.replace(range, &line, &format!("</{}{new_name}", &prefix[1..])));
        }
        Sourced::at(value, location.clone(), format!("<{start}/>")).edited_by(operations)
    }

    fn replace(&self, range: Range<usize>, line: &Location, text: &str) -> Operation {
        match self.file.is_embedded {
            true => Operation::replace_in_line(line, &self.file.input.text[range], text),
            false => Operation::splice(&line.file, range, text),
        }
    }
}
