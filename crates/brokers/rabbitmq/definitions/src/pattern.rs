//! Matches names against the pattern of a policy or a permission.

use std::fmt;

use regex_lite::{Regex, RegexBuilder};

/// The characters that stand for themselves only after a backslash.
const SPECIAL: &str = r"\.+*?()|[]{}^$";
/// The longest pattern, in bytes.
const MAX_LENGTH: usize = 2048;
/// The largest compiled expression, in bytes. The time of a match grows with it.
const MAX_COMPILED_SIZE: usize = 64 << 10;
/// The most capturing groups. A match needs memory for each of them in each state of the expression.
const MAX_GROUPS: usize = 50;

/// The error for a regular expression that is invalid or too large, or that [`Pattern`] cannot represent.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub struct UnsupportedPattern {
    /// The whole pattern.
    pub pattern: String,
    /// The first character that is not supported at its position; a space if the pattern is too large.
    pub character: char,
}

impl fmt::Display for UnsupportedPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let UnsupportedPattern { pattern, character } = self;
        match compile(pattern).err().unwrap_or(Problem::Syntax) {
            Problem::Length => write!(f, "the pattern has {} bytes, and the limit is {MAX_LENGTH}", pattern.len()),
            Problem::Size => write!(
                f,
                "the pattern '{pattern}' is too large: the limit is {} KiB once compiled; use lower counts in {{..}}",
                MAX_COMPILED_SIZE >> 10
            ),
            Problem::Groups => {
                write!(f, "the pattern '{pattern}' has more than {MAX_GROUPS} groups; write them as (?:..)")
            }
            Problem::Syntax => write!(
                f,
                "the pattern '{pattern}' is invalid or not supported from its '{character}' on: use no backreference, \
                 and no look-around except ^(?!..) at the start"
            ),
        }
    }
}

/// The reason why a pattern is refused.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Problem {
    Length,
    Size,
    Groups,
    Syntax,
}

/// A regular expression. As in RabbitMQ, a match anywhere in the name is enough.
///
/// RabbitMQ uses PCRE. Of its look-around, the two usual ways to exclude names are supported: `^(?!A)B` and `^((?!A).)*$`.
#[derive(Clone, Debug)]
pub struct Pattern {
    source: String,
    matcher: Matcher,
}

#[derive(Clone, Debug)]
enum Matcher {
    /// One name. A cluster may have such a policy for each of thousands of queues, so it is not compiled.
    Name(String),
    Expression {
        required: Regex,
        excluded: Option<Regex>,
    },
}

impl PartialEq for Pattern {
    fn eq(&self, other: &Pattern) -> bool {
        self.source == other.source
    }
}

impl Eq for Pattern {}

impl Pattern {
    /// Compiles a pattern.
    pub fn parse(source: &str) -> Result<Pattern, UnsupportedPattern> {
        compile(source).map(|matcher| Pattern { source: source.into(), matcher }).map_err(|problem| {
            let character = if problem == Problem::Syntax { first_unsupported(source) } else { ' ' };
            UnsupportedPattern { pattern: source.into(), character }
        })
    }

    /// The pattern that matches only this name.
    pub fn for_name(name: &str) -> Pattern {
        let escaped: String =
            name.chars().flat_map(|it| SPECIAL.contains(it).then_some('\\').into_iter().chain([it])).collect();
        Pattern { source: format!("^{escaped}$"), matcher: Matcher::Name(name.into()) }
    }

    /// The pattern as it was given.
    pub fn as_str(&self) -> &str {
        &self.source
    }

    /// The name, if the pattern matches only one.
    pub fn name(&self) -> Option<&str> {
        if let Matcher::Name(name) = &self.matcher { Some(name) } else { None }
    }

    /// Returns whether the pattern matches a part of `name`.
    pub fn matches(&self, name: &str) -> bool {
        match &self.matcher {
            Matcher::Name(own) => own == name,
            Matcher::Expression { required, excluded } => {
                required.is_match(name) && !excluded.as_ref().is_some_and(|excluded| excluded.is_match(name))
            }
        }
    }
}

fn only_name(source: &str) -> Option<String> {
    let mut characters = source.strip_prefix('^')?.strip_suffix('$')?.chars();
    let mut name = String::new();
    while let Some(character) = characters.next() {
        name.push(match character {
            '\\' => characters.next().filter(|escaped| SPECIAL.contains(*escaped))?,
            _ if SPECIAL.contains(character) => return None,
            _ => character,
        });
    }
    Some(name)
}

fn compile(source: &str) -> Result<Matcher, Problem> {
    if source.len() > MAX_LENGTH {
        return Err(Problem::Length);
    }
    if let Some(name) = only_name(source) {
        return Ok(Matcher::Name(name));
    }
    let excluding = |excluded: &str, required: &str| {
        Ok(Matcher::Expression { required: regex(required)?, excluded: Some(regex(excluded)?) })
    };
    if let Some(excluded) = source.strip_prefix("^((?!").and_then(|rest| rest.strip_suffix(").)*$")) {
        return excluding(excluded, "");
    }
    let Some(rest) = source.strip_prefix("^(?!") else {
        return Ok(Matcher::Expression { required: regex(source)?, excluded: None });
    };
    let (excluded, required) = rest.split_at(find_outside_groups(rest, ')').ok_or(Problem::Syntax)?);
    // The look-ahead would not apply to a further alternative.
    let required = Some(&required[1..]).filter(|required| find_outside_groups(required, '|').is_none());
    excluding(&format!("^(?:{excluded})"), &format!("^{}", required.ok_or(Problem::Syntax)?))
}

/// In PCRE, `\<` and `\>` are the plain characters, and not the ends of a word.
fn regex(source: &str) -> Result<Regex, Problem> {
    let parts: Vec<_> = source.split(r"\\").map(|part| part.replace(r"\<", "<").replace(r"\>", ">")).collect();
    match RegexBuilder::new(&parts.join(r"\\")).size_limit(MAX_COMPILED_SIZE).build() {
        // The whole match counts as a group.
        Ok(regex) if regex.captures_len() > MAX_GROUPS + 1 => Err(Problem::Groups),
        Ok(regex) => Ok(regex),
        // The library's errors differ only in their texts.
        Err(error) if error.to_string().contains("size limit") => Err(Problem::Size),
        Err(_) => Err(Problem::Syntax),
    }
}

/// The position of the first `wanted` that is not escaped, in a class or in a group.
fn find_outside_groups(source: &str, wanted: char) -> Option<usize> {
    let (mut characters, mut depth, mut is_in_class) = (source.char_indices(), 0, false);
    while let Some((at, character)) = characters.next() {
        match character {
            '\\' => _ = characters.next(),
            '[' | ']' => is_in_class = character == '[',
            _ if is_in_class => {}
            _ if character == wanted && depth == 0 => return Some(at),
            '(' => depth += 1,
            ')' => depth -= 1,
            _ => {}
        }
    }
    None
}

/// The character after the longest valid beginning, of at most 256 characters.
fn first_unsupported(source: &str) -> char {
    let candidates: Vec<_> = source.char_indices().take(256).collect();
    candidates.iter().rfind(|(at, _)| regex(&source[..*at]).is_ok()).map_or(' ', |(_, character)| *character)
}
