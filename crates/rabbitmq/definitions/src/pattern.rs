//! Matches names against the pattern of a policy or a permission.

use regex_lite::Regex;

/// The characters that stand for themselves only after a backslash.
const SPECIAL: &str = r"\.+*?()|[]{}^$";

/// The error for a regular expression that is invalid, or that [`Pattern`] cannot represent.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error(
    "the pattern '{pattern}' is invalid or not supported from its '{character}' on: use no backreference, and no \
     look-around except ^(?!..) at the start"
)]
pub struct UnsupportedPattern {
    /// The whole pattern.
    pub pattern: String,
    /// The first character that is not supported at its position.
    pub character: char,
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
        match only_name(source).map(Matcher::Name).or_else(|| compile(source)) {
            Some(matcher) => Ok(Pattern { source: source.into(), matcher }),
            None => Err(UnsupportedPattern { pattern: source.into(), character: first_unsupported(source) }),
        }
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

fn compile(source: &str) -> Option<Matcher> {
    let excluding = |excluded: &str, required: &str| {
        Some(Matcher::Expression { required: regex(required)?, excluded: Some(regex(excluded)?) })
    };
    if let Some(excluded) = source.strip_prefix("^((?!").and_then(|rest| rest.strip_suffix(").)*$")) {
        return excluding(excluded, "");
    }
    let Some(rest) = source.strip_prefix("^(?!") else {
        return Some(Matcher::Expression { required: regex(source)?, excluded: None });
    };
    let (excluded, required) = rest.split_at(find_outside_groups(rest, ')')?);
    // The look-ahead would not apply to a further alternative.
    let required = Some(&required[1..]).filter(|required| find_outside_groups(required, '|').is_none())?;
    excluding(&format!("^(?:{excluded})"), &format!("^{required}"))
}

/// In PCRE, `\<` and `\>` are the plain characters, and not the ends of a word.
fn regex(source: &str) -> Option<Regex> {
    let parts: Vec<_> = source.split(r"\\").map(|part| part.replace(r"\<", "<").replace(r"\>", ">")).collect();
    Regex::new(&parts.join(r"\\")).ok()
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
    candidates.iter().rfind(|(at, _)| regex(&source[..*at]).is_some()).map_or(' ', |(_, character)| *character)
}
