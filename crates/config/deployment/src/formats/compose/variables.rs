//! Interpolates variables such as `${NAME:-default}`.

use std::collections::BTreeMap;

pub(super) use crate::shell::text::UNKNOWN;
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
    /// Whether compose has no value either, and does not take the unresolved variables as empty.
    pub is_absent: bool,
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
            is_absent: false,
            provider: Provider::Line("{value}".to_owned()),
        }
    }

    pub fn resolved(&self) -> Result<&str, Message> {
        self.problem.clone().map_or(Ok(&self.value), Err)
    }

    /// The value that compose passes to a container, in which a variable without a value is empty.
    pub fn or_empty(&self) -> Option<String> {
        (!self.is_absent).then(|| self.value.replace(UNKNOWN, ""))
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
        self.with_defaults(self.parse_file(file, &[], false))
    }

    /// Adds variables of files, of which the last with a name counts. Those that are already set take precedence.
    pub fn with_defaults(&self, defaults: impl IntoIterator<Item = (String, Text)>) -> Variables {
        let defaults = defaults.into_iter().map(|(name, text)| (name, (text, true)));
        Variables { values: defaults.chain(self.values.clone()).collect() }
    }

    pub fn get(&self, name: &str) -> Option<&Text> {
        self.values.get(name).map(|(text, _)| text)
    }

    /// Sets a variable that a file gives.
    pub fn set(&mut self, name: String, text: Text) {
        self.values.insert(name, (text, true));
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
            (text.problem, text.is_absent) = (text.problem.or(part.problem), text.is_absent || part.is_absent);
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
        let variable = self
            .values
            .get(name)
            .filter(|(text, _)| !(operator.starts_with(':') && text.or_empty().is_some_and(|it| it.is_empty())));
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
            (operator, None) => Text {
                is_absent: operator == "?",
                ..unknown(
                    Message::new(location.clone(), format!("the variable {name} has no value"))
                        .help(format!("pass --var {name}=VALUE, or set it in the environment or in .env")),
                )
            },
        }
    }
}

fn unknown(problem: Message) -> Text {
    let text = Text::literal(UNKNOWN, problem.location.clone());
    Text { problem: Some(problem), is_absent: true, ..text }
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
