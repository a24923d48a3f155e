//! Decides which profiles are active, and which documents they select.

use std::collections::BTreeSet;
use std::iter::Peekable;
use std::vec::IntoIter;

use super::document::{Document, Entry};
use super::environment::Environment;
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
    location: Option<Location>,
}

/// Selects the profiles of `--profile`, else that of a file that the user named, else those of the documents.
pub(super) fn select(documents: &[Document], named: Option<&str>, options: &Options) -> Result<Selection, Message> {
    let environment =
        Environment::new(documents.iter().filter(|it| conditions(it).next().is_none()).collect(), options);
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

impl Selection {
    /// Says which profiles are active, and which others the files have.
    pub fn report(&self, known: &[String], start: &Location, reader: &mut Reader<'_>) {
        let location = self.location.clone().unwrap_or_else(|| start.clone());
        let known: BTreeSet<&str> = known.iter().map(String::as_str).filter(|it| !it.is_empty()).collect();
        let others: Vec<&str> = known.iter().copied().filter(|it| !self.active.iter().any(|on| on == it)).collect();
        if others.is_empty() {
            return;
        }
        let (active, others) = (self.active.join(", "), others.join(", "));
        let text = format!("active Spring profiles: {active}; not active: {others}");
        let message = Message::new(location, text).help("pass --profile NAME to assess another profile");
        // A profile that selects nothing is probably misspelled.
        let is_unknown = !reader.options.profiles.is_empty() && !self.active.iter().any(|it| known.contains(&**it));
        if is_unknown { &mut reader.warnings } else { &mut reader.skipped }.push(message);
    }
}

/// The entries that restrict a document. Before Spring Boot 2.4 the key was `spring.profiles`.
fn conditions(document: &Document) -> impl Iterator<Item = &Entry> {
    document.entries.iter().filter(|entry| {
        let key = entry.relaxed.trim_end_matches(|c: char| c.is_ascii_digit()).trim_end_matches('.');
        (key == "spring.profiles" || key.starts_with("spring.config.activate.on")) && !entry.value.is_empty()
    })
}

fn is_platform(entry: &Entry) -> bool {
    entry.relaxed.ends_with("oncloudplatform")
}

/// The profiles that a document's condition names.
pub(super) fn mentioned(document: &Document) -> impl Iterator<Item = String> {
    let tokens = conditions(document).filter(|entry| !is_platform(entry)).flat_map(|entry| tokens(&entry.value));
    tokens.filter(|token| !token.starts_with(is_operator)).map(String::from)
}

/// Whether one of a document's profile expressions matches.
pub(super) fn is_active(document: &Document, active: &[String]) -> Result<bool, Message> {
    let mut result = None;
    for entry in conditions(document) {
        if is_platform(entry) {
            if !document.entries.iter().any(|entry| entry.relaxed.contains("kafka")) {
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
