//! Parses the call syntax of selectors and conditions: `other(brokers)`, `leader(orders/0)`, `isr(orders/1)`.
//!
//! A name with other characters stands in single quotes, within which a quote is doubled, as in SQL: `leader('new orders')`.

use std::borrow::Cow;

use crate::Problem;

/// The maximum nesting, which bounds the recursion.
pub(crate) const MAX_DEPTH: usize = crate::values::limits::NESTING;

/// A name, optionally with arguments in parentheses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Call {
    pub(crate) name: String,
    /// Whether parentheses follow the name.
    pub(crate) has_parentheses: bool,
    pub(crate) arguments: Vec<Call>,
}

impl Call {
    /// Reads the whole text as one call.
    pub(crate) fn parse(text: &str) -> Result<Self, Problem> {
        match Self::parse_prefix(text)? {
            (call, rest) if rest.trim().is_empty() => Ok(call),
            (_, rest) => Err(Problem::new(format!("`{}` is left over in `{text}`", rest.trim()))),
        }
    }

    /// Reads one call from the start of `text` and returns what follows it.
    pub(crate) fn parse_prefix(text: &str) -> Result<(Self, &str), Problem> {
        let mut rest = text;
        let call = Self::read(text, &mut rest, 0)?;
        Ok((call, rest))
    }

    fn read(text: &str, rest: &mut &str, depth: usize) -> Result<Self, Problem> {
        if depth > MAX_DEPTH {
            return Err(Problem::new(format!("`{text}` is nested too deeply")));
        }
        *rest = rest.trim_start();
        let name = read_name(rest).ok_or_else(|| Problem::new(format!("a `'` is missing in `{text}`")))?;
        if name.is_empty() {
            return Err(Problem::new(match text.trim().is_empty() {
                true => "a name is missing here".to_string(),
                false => format!("a name is missing in `{text}`"),
            }));
        }
        let mut call = Call { name, has_parentheses: false, arguments: Vec::new() };
        if !rest.starts_with('(') {
            return Ok(call);
        }
        call.has_parentheses = true;
        *rest = rest[1..].trim_start();
        while !rest.starts_with(')') {
            call.arguments.push(Self::read(text, rest, depth + 1)?);
            *rest = rest.trim_start();
            if let Some(after) = rest.strip_prefix(',') {
                *rest = after;
            } else if !rest.starts_with(')') {
                let message = format!("a `)` is missing in `{text}`");
                if rest.is_empty() || rest.starts_with(['<', '>', '=', '!']) {
                    return Err(Problem::new(message));
                }
                let help = "a name with spaces or other signs needs single quotes, as in 'new orders'";
                return Err(Problem::with_help(message, help));
            }
        }
        *rest = &rest[1..];
        Ok(call)
    }

    /// The argument of a call that takes one.
    pub(crate) fn only_argument(&self) -> Result<&Call, Problem> {
        match self.arguments.as_slice() {
            [argument] => Ok(argument),
            _ => Err(Problem::new(format!("`{}` takes one argument", self.name))),
        }
    }

    /// The argument as a plain word.
    pub(crate) fn word(&self) -> Result<String, Problem> {
        match self.has_parentheses {
            false => Ok(self.name.clone()),
            true => Err(Problem::new(format!("a name is expected here, not `{}(...)`", self.name))),
        }
    }

    /// The argument as `TOPIC/PARTITION`.
    pub(crate) fn partition(&self) -> Result<(String, u32), Problem> {
        let problem = || {
            Problem::with_help(
                format!("`{}` is not a partition", self.name),
                "write TOPIC/PARTITION, such as `orders/0`",
            )
        };
        let word = self.word()?;
        let (topic, partition) = word.rsplit_once('/').ok_or_else(problem)?;
        let partition = partition.parse().map_err(|_| problem())?;
        if topic.is_empty() { Err(problem()) } else { Ok((topic.to_string(), partition)) }
    }
}

/// Removes the name at the start of `rest`, which may be empty. `None` if its closing quote is missing.
fn read_name(rest: &mut &str) -> Option<String> {
    if !rest.starts_with('\'') {
        let name;
        (name, *rest) = rest.split_at(rest.find(|c: char| !is_name_char(c)).unwrap_or(rest.len()));
        return Some(name.to_owned());
    }
    let mut parts = Vec::new();
    while let Some(inside) = rest.strip_prefix('\'') {
        let part;
        (part, *rest) = inside.split_once('\'')?;
        parts.push(part);
    }
    Some(parts.join("'"))
}

/// Writes the name of a queue or a topic as a selector or a condition needs it: in single quotes, unless it is a plain word.
pub fn quote_name(name: &str) -> Cow<'_, str> {
    if name.chars().all(is_name_char) { name.into() } else { format!("'{}'", name.replace('\'', "''")).into() }
}

/// The words of a text that stand outside quotes.
pub(crate) fn unquoted_words(text: &str) -> impl Iterator<Item = &str> {
    text.split('\'').step_by(2).flat_map(str::split_whitespace)
}

/// Whether a name without quotes may contain this character.
pub(crate) fn is_name_char(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '-' | '_' | '.' | '/' | ':' | '@' | '*')
}
