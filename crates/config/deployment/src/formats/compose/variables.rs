//! Interpolates variables such as `${NAME:-default}`, and reads them from `.env` files.

use std::collections::BTreeMap;

pub(super) use crate::syntax::text::UNKNOWN;
use crate::{EditKind, EditSite, Input, Location, Message, Options, Origin, Sourced};

/// The maximum nesting of defaults.
const MAX_DEPTH: usize = 16;
/// The maximum length to which variables expand a value, in bytes.
pub(super) const MAX_LENGTH: usize = 100_000;

/// A value after interpolation. An unresolved variable is an error only for a caller of [`Text::resolved`].
#[derive(Clone, Debug)]
pub(super) struct Text {
    /// The value, with [`UNKNOWN`] for each unresolved variable.
    pub value: String,
    /// The value as it is written in a compose file.
    pub raw: String,
    pub location: Location,
    problem: Option<Message>,
    pub provider: Provider,
}

/// The place that gives a whole value.
#[derive(Clone, Debug)]
pub(super) enum Provider {
    /// The value's own line, in which this template stands for the value: `{value}` or `${NAME:-{value}}`.
    Line(String),
    /// The line of a variable in a `.env` file.
    File(String, Location),
    /// A variable of the process or of `--var`.
    Process(String),
}

impl Text {
    pub fn literal(value: impl Into<String>, location: Location) -> Text {
        let value: String = value.into();
        Text {
            raw: value.replace('$', "$$"),
            value,
            location,
            problem: None,
            provider: Provider::Line("{value}".to_owned()),
        }
    }

    pub fn resolved(&self) -> Result<&str, Message> {
        self.problem.clone().map_or(Ok(&self.value), Err)
    }

    /// The value with the place to change it. `prefix` precedes the value in its line.
    pub fn sourced(&self, prefix: &str) -> Sourced<String> {
        let site = self.site(prefix);
        Sourced { value: self.value.trim().to_owned(), origin: Origin::Line(site.location.clone()), site: Some(site) }
    }

    /// The site of [`Text::sourced`].
    pub fn site(&self, prefix: &str) -> EditSite {
        let (location, kind, template) = match &self.provider {
            Provider::Line(template) => (&self.location, EditKind::Replace, format!("{prefix}{template}")),
            Provider::File(name, location) => (location, EditKind::Replace, format!("{name}={{value}}")),
            Provider::Process(name) => {
                (&self.location, EditKind::Instruction, format!("set the variable {name} to {{value}}"))
            }
        };
        EditSite::new(location.clone(), kind, template)
    }
}

/// The variables of a project.
#[derive(Clone, Default)]
pub(super) struct Variables {
    /// Each value, and whether a file gives it.
    values: BTreeMap<String, (Text, bool)>,
}

impl Variables {
    /// The variables of the process and of `--var`, for the project that begins at `location`.
    pub fn of_process(options: &Options, location: &Location) -> Variables {
        let all = options.environment.iter().chain(&options.variables);
        let values = all.map(|(name, value)| (name.clone(), (Text::literal(value, location.clone()), false)));
        Variables { values: values.collect() }
    }

    /// Adds the variables of a `.env` file. Those that are already set take precedence.
    pub fn with_file(&self, file: &Input) -> Variables {
        let from_file = self.parse_file(file).into_iter().map(|(name, text)| (name, (text, true)));
        Variables { values: from_file.chain(self.values.clone()).collect() }
    }

    /// Parses lines of the form `NAME=value`. A value may refer to these variables and to earlier lines.
    pub fn parse_file(&self, file: &Input) -> Vec<(String, Text)> {
        let (mut scope, mut parsed) = (self.clone(), Vec::new());
        let mut lines = file.text.lines().zip(1..);
        while let Some((line, number)) = lines.next() {
            let line = line.trim().trim_start_matches("export ");
            let Some((name, value)) = line.split_once(['=', ':']).filter(|_| !line.starts_with('#')) else { continue };
            let (name, value) = (name.trim(), value.trim_start());
            let quote = value.chars().next().filter(|first| matches!(first, '"' | '\''));
            let value = match quote {
                Some(quote) => read_quoted(&value[1..], quote, &mut lines.by_ref().map(|(line, _)| line)),
                None => value.split(" #").next().unwrap_or(value).trim_end().to_owned(),
            };
            let location = file.at(number);
            let text = match quote {
                Some('\'') => Text::literal(value, location),
                _ => scope.interpolate(&value, &location),
            };
            if !self.values.contains_key(name) {
                scope.values.insert(name.to_owned(), (text.clone(), true));
            }
            parsed.push((name.to_owned(), text));
        }
        parsed
    }

    pub fn interpolate(&self, raw: &str, location: &Location) -> Text {
        let mut text = Text { raw: raw.to_owned(), ..self.expand(raw, location, 0) };
        if raw.contains("{{") || raw.contains("<%") {
            let message = Message::new(location.clone(), "this value is an unrendered template");
            text.problem = Some(message.help("render the template, and assess the result"));
        }
        text
    }

    fn expand(&self, raw: &str, location: &Location, depth: usize) -> Text {
        let mut text = Text::literal("", location.clone());
        let mut rest = raw;
        while let Some((before, after)) = rest.split_once('$') {
            text.value.push_str(before);
            let (expression, remainder) = match after.strip_prefix('{') {
                Some(inner) => split_at_closing_brace(inner).unwrap_or(("", "")),
                None if name_length(after) > 0 => after.split_at(name_length(after)),
                None => {
                    text.value.push('$');
                    rest = after.strip_prefix('$').unwrap_or(after);
                    continue;
                }
            };
            let part = self.evaluate(expression, location, depth);
            if text.value.len() + part.value.len() > MAX_LENGTH {
                let message = format!("the variables expand to more than the limit of {MAX_LENGTH} bytes");
                return unknown(Message::new(location.clone(), message));
            }
            if after.len() + 1 == raw.len() && remainder.is_empty() {
                return part;
            }
            text.value.push_str(&part.value);
            text.problem = text.problem.or(part.problem);
            rest = remainder;
        }
        text.value.push_str(rest);
        text
    }

    /// Evaluates the text between `${` and `}`.
    fn evaluate(&self, expression: &str, location: &Location, depth: usize) -> Text {
        let (name, modifier) = expression.split_at(name_length(expression));
        let operators = [":-", ":+", ":?", "-", "+", "?"];
        let operator = operators.into_iter().find(|it| modifier.starts_with(it)).unwrap_or_default();
        if name.is_empty() || depth > MAX_DEPTH || operator.is_empty() && !modifier.is_empty() {
            let message = Message::new(location.clone(), "invalid interpolation");
            return unknown(message.help("write ${NAME} or ${NAME:-default}, and $$ for a dollar sign"));
        }
        let variable = self.values.get(name).filter(|(text, _)| !(operator.starts_with(':') && text.value.is_empty()));
        let argument = || self.expand(&modifier[operator.len()..], location, depth + 1);
        match (operator.trim_start_matches(':'), variable) {
            ("+", Some(_)) => argument(),
            ("+", None) => Text::literal("", location.clone()),
            (_, Some((text, is_from_file))) => {
                let provider = match is_from_file {
                    true => Provider::File(name.to_owned(), text.location.clone()),
                    false => Provider::Process(name.to_owned()),
                };
                Text { location: location.clone(), provider, ..text.clone() }
            }
            ("-", None) => {
                let mut default = argument();
                if let Provider::Line(template) = &mut default.provider {
                    *template = format!("${{{name}{operator}{template}}}");
                }
                default
            }
            (_, None) => unknown(
                Message::new(location.clone(), format!("the variable {name} has no value"))
                    .help(format!("pass --var {name}=VALUE, or set it in the environment or in .env")),
            ),
        }
    }
}

fn unknown(problem: Message) -> Text {
    let text = Text::literal(UNKNOWN, problem.location.clone());
    Text { problem: Some(problem), ..text }
}

/// The length of the variable's name with which `text` begins.
pub(super) fn name_length(text: &str) -> usize {
    let length = text.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || *byte == b'_').count();
    if text.starts_with(|first: char| first.is_ascii_digit()) { 0 } else { length }
}

/// Splits the text after an opening brace at the matching closing brace.
pub(super) fn split_at_closing_brace(text: &str) -> Option<(&str, &str)> {
    let mut depth = 1;
    let end = text.bytes().position(|byte| {
        depth += i64::from(byte == b'{') - i64::from(byte == b'}');
        depth == 0
    })?;
    Some((&text[..end], &text[end + 1..]))
}

/// Reads a value from after its opening quote. The value may continue on further lines.
fn read_quoted<'a>(first: &'a str, quote: char, further: &mut dyn Iterator<Item = &'a str>) -> String {
    let mut value = String::new();
    for line in std::iter::once(first).chain(further) {
        let mut characters = line.chars().peekable();
        while let Some(character) = characters.next() {
            match character {
                '\\' => value.push(characters.next_if(|next| [quote, '\\'].contains(next)).unwrap_or('\\')),
                _ if character == quote => return value,
                _ => value.push(character),
            }
        }
        value.push('\n');
    }
    value
}
