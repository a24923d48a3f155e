//! Turns the texts of a sample into templates: variables become placeholders, and other braces keep their meaning.

use plan::input::{Placeholders, SetupResponse};
use regex_lite::Captures;

use super::unique::BASE;
use crate::ids::regex;

/// A variable such as `{{token}}`.
pub const VARIABLE: &str = r#"\{\{\s*([^{}"\s][^{}]*?)\s*\}\}"#;
/// The placeholder for `{`.
const BRACE: &str = "{brace}";

/// Whether the text is one placeholder of a caller, with its braces.
pub fn is_placeholder(text: &str) -> bool {
    let name = text.strip_prefix('{').and_then(|it| it.strip_suffix('}')).unwrap_or_default();
    Placeholders::NAMES.contains(&name)
        || text == BRACE
        || Placeholders::cycle_of(name).is_some()
        || SetupResponse::placeholders(text).next() == Some(name)
}

/// Percent-encodes a text, except for its variables and placeholders.
pub fn encode_template(text: &str) -> String {
    encode_where(text, |_| true)
}

/// Like [`encode_template`], but only encodes the characters that begin the texts for which `is_encoded` holds.
pub fn encode_where(text: &str, is_encoded: impl Fn(&str) -> bool) -> String {
    let (braces, mut encoded, mut rest) = (regex(&format!(r"^(?:{VARIABLE}|\{{[^{{}}]*\}})")), String::new(), text);
    while let Some(first) = rest.chars().next() {
        let found = (first == '{').then(|| braces.find(rest)).flatten().map(|it| it.as_str());
        let kept = found.filter(|it| it.starts_with("{{") || is_placeholder(it));
        let part = kept.unwrap_or(&rest[..first.len_utf8()]);
        match part {
            BRACE => encoded += "%7B",
            _ if kept.is_none() && is_encoded(rest) => encoded += &strings::percent_encode(part),
            _ => encoded += part,
        }
        rest = &rest[part.len()..];
    }
    encoded
}

/// Escapes each `{word}` that is no placeholder, as in a query of GraphQL. The reader of scenarios would refuse it as misspelt.
pub fn with_literal_words(template: &str, names: &[&str]) -> String {
    let escape = |found: &Captures<'_>| match names.contains(&&found[1]) || found[0] == *BRACE {
        true => found[0].to_owned(),
        false => format!("{BRACE}{}}}", &found[1]),
    };
    regex(r"\{([a-z]+)\}").replace_all(template, escape).into_owned()
}

/// Escapes each variable, except the dynamic ones such as `{{$uuid}}`.
pub fn with_literal_variables(text: &str) -> String {
    let escape = |found: &Captures<'_>| match found[1].starts_with('$') || found[0].starts_with("{{brace}") {
        true => found[0].to_owned(),
        false => format!("{BRACE}{BRACE}{}", &found[0][2..]),
    };
    regex(VARIABLE).replace_all(text, escape).into_owned()
}

/// The template for a dynamic variable of an HTTP client, such as `$uuid`.
pub fn of_dynamic_variable(variable: &str) -> Result<String, String> {
    let words = Vec::from_iter(variable.split([' ', '(', ',', ')']).filter(|it| !it.is_empty()));
    let template = match words[..] {
        ["$uuid" | "$guid" | "$random.uuid" | "$randomUUID"] => Some("{uuid}".to_owned()),
        ["$randomInt"] => Some(format!("{BASE}{{n}}")),
        // The end of the range is excluded. Its start is often 0, which services refuse as a quantity.
        ["$randomInt" | "$random.integer", start, end] => {
            let range = start.parse::<i64>().ok().zip(end.parse::<i64>().ok());
            range.filter(|(start, end)| start < end).map(|(start, end)| 1.clamp(start, end - 1).to_string())
        }
        ["$isoTimestamp"] | ["$datetime", "iso8601"] => Some("{timestamp}".to_owned()),
        _ => None,
    };
    template.ok_or_else(|| {
        format!("{{{{{variable}}}}} is not supported\nhelp: write a value in its place, or one of {{n}}, {{uuid}}, {{timestamp}} and {{millis}}")
    })
}

/// Replaces the variables that no file has defined. After another request, such a variable names a field of a response.
pub fn without_variables(text: &str, follows_another: bool) -> Result<String, String> {
    let is_field = |name: &str| name.chars().all(|it| it.is_alphanumeric() || "_-.".contains(it));
    replace_variables(text, |variable, name| match name {
        _ if name.starts_with('$') => of_dynamic_variable(name),
        _ if follows_another && is_field(name) => Ok(format!("{{response:{name}}}")),
        _ => Err(format!(
            "{variable} has no value\nhelp: write the value in its place, or add an earlier --request that returns it. \
             To send the text itself, write {BRACE}{BRACE}{}",
            &variable[2..]
        )),
    })
}

/// Replaces each variable by the result of `value`, which gets its whole text and its name.
pub fn replace_variables(
    text: &str,
    mut value: impl FnMut(&str, &str) -> Result<String, String>,
) -> Result<String, String> {
    let (mut replaced, mut copied) = (String::new(), 0);
    for found in regex(VARIABLE).captures_iter(text) {
        let range = found.get(0).expect("group 0 is the match").range();
        replaced.extend([&text[copied..range.start], &value(&found[0], &found[1])?]);
        copied = range.end;
    }
    Ok(replaced + &text[copied..])
}
