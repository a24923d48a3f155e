//! Decides which profiles are active, and which documents they select.

use std::iter::Peekable;
use std::vec::IntoIter;

use crate::formats::application::Framework;
use crate::formats::application::document::{Document, Entry};
use crate::formats::application::environment::Environment;
use crate::reader::Reader;
use crate::{Location, Message, Options};

const ACTIVE: &str = "spring.profiles.active";
/// The maximum number of active profiles, and of the tokens of a profile expression.
const LIMIT: usize = 100;

/// The active profiles.
#[derive(Default)]
pub(super) struct Selection {
    /// A later profile overrides an earlier one.
    pub active: Vec<String>,
    /// The line that names the profiles, if one does.
    pub location: Option<Location>,
}

/// Selects the profiles of `--profile`, else that of a file that the user named, else those of the documents.
pub(super) fn select(documents: &[Document], named: Option<&str>, options: &Options) -> Result<Selection, Message> {
    let environment = Environment::new(
        Framework::Spring,
        documents.iter().filter(|it| conditions(it).next().is_none()).collect(),
        options,
    );
    let list = |key: &str| environment.list(key).map_err(|error| error.help("pass --profile NAME"));
    let mut location = None;
    let chosen = match (named, environment.variable(ACTIVE)) {
        _ if !options.profiles.is_empty() => options.profiles.clone(),
        (Some(profile), _) => vec![profile.to_owned()],
        (None, Some(profiles)) => profiles.split(',').map(|profile| profile.trim().to_owned()).collect(),
        (None, None) => {
            location = environment.get(ACTIVE).map(|entry| entry.location.clone());
            list(ACTIVE)?
        }
    };
    let mut pending = [environment.list("spring.profiles.include")?, chosen].concat();
    if pending.is_empty() {
        pending = list("spring.profiles.default")?;
    }
    if pending.is_empty() {
        pending.push("default".to_owned());
    }
    pending.reverse();
    let mut active = Vec::new();
    while let Some(profile) = pending.pop() {
        if profile.is_empty() || profile.contains(['/', '\\']) || active.contains(&profile) {
            continue;
        }
        if let Some(entry) = environment.below("spring.profiles").next().filter(|_| active.len() == LIMIT) {
            return Err(Message::new(entry.location.clone(), format!("more than {LIMIT} profiles are active")));
        }
        pending.extend(environment.list(&format!("spring.profiles.group.{profile}"))?.into_iter().rev());
        active.push(profile);
    }
    Ok(Selection { active, location })
}

/// The entries that restrict a document. Before Spring Boot 2.4 the key was `spring.profiles`.
fn conditions(document: &Document) -> impl Iterator<Item = &Entry> {
    document.entries.iter().filter(|entry| {
        let key = entry.canonical.trim_end_matches(|c: char| c.is_ascii_digit()).trim_end_matches('.');
        (key == "spring.profiles" || key.starts_with("spring.config.activate.on")) && !entry.value.is_empty()
    })
}

fn is_platform(entry: &Entry) -> bool {
    entry.canonical.ends_with("oncloudplatform")
}

/// The profiles that a document's condition names.
pub(super) fn mentioned(document: &Document) -> impl Iterator<Item = String> {
    let tokens = conditions(document).filter(|entry| !is_platform(entry)).flat_map(|entry| tokens(&entry.value));
    tokens.filter(|token| !token.starts_with(is_operator)).map(String::from)
}

/// Whether one of a document's profile expressions matches.
pub(super) fn is_active(document: &Document, active: &[String], reader: &mut Reader<'_>) -> Result<bool, Message> {
    let mut result = None;
    for entry in conditions(document) {
        if is_platform(entry) {
            if !document.entries.iter().any(|entry| entry.canonical.contains("kafka")) {
                if document.entries.iter().any(|entry| entry.canonical.contains("rabbit")) {
                    let text = "these RabbitMQ settings depend on the cloud platform, and are not applied";
                    reader.warnings.push(Message::new(entry.location.clone(), text));
                }
                return Ok(false);
            }
            return Err(Message::new(entry.location.clone(), "these Kafka settings depend on the cloud platform")
                .help("assess a copy of the file without this line, or without this document"));
        }
        for expression in entry.value.split(',').filter(|expression| !expression.trim().is_empty()) {
            let mut tokens = tokens(expression).into_iter().peekable();
            let matches = if tokens.len() > LIMIT { None } else { evaluate(&mut tokens, active) };
            let matches = matches.filter(|_| tokens.next().is_none()).ok_or_else(|| {
                Message::new(entry.location.clone(), "invalid profile expression")
                    .help("write names with `!`, `&` and `|`, and use parentheses to mix `&` and `|`")
            })?;
            result = Some(matches || result == Some(true));
        }
    }
    Ok(result.unwrap_or(true))
}

fn is_operator(character: char) -> bool {
    "!&|(),".contains(character)
}

fn tokens(text: &str) -> Vec<&str> {
    let pieces = text.split_inclusive(is_operator).flat_map(|piece| {
        let (name, operator) = piece.split_at(piece.strip_suffix(is_operator).unwrap_or(piece).len());
        [name.trim(), operator]
    });
    pieces.filter(|token| !token.is_empty()).collect()
}

/// Evaluates operands that one kind of operator joins; `None` if the expression is invalid.
fn evaluate(tokens: &mut Peekable<IntoIter<&str>>, active: &[String]) -> Option<bool> {
    let mut result = operand(tokens, active)?;
    let operator = tokens.peek().copied().filter(|token| matches!(*token, "&" | "|"));
    while tokens.next_if(|token| Some(*token) == operator).is_some() {
        let next = operand(tokens, active)?;
        result = if operator == Some("&") { result && next } else { result || next };
    }
    Some(result)
}

fn operand(tokens: &mut Peekable<IntoIter<&str>>, active: &[String]) -> Option<bool> {
    match tokens.next()? {
        "!" => operand(tokens, active).map(|matches| !matches),
        "(" => evaluate(tokens, active).filter(|_| tokens.next() == Some(")")),
        name => (!name.starts_with(is_operator)).then(|| active.iter().any(|profile| profile == name)),
    }
}
