//! Expands the words of a command.

use regex_lite::Regex;

use super::syntax::{Part, Word};
use super::{Argument, Shell};
use crate::Message;
use crate::shell::text::{Position, Text, UNKNOWN};

/// The maximum length of a pattern.
const MAX_PATTERN: usize = 200;

impl Shell<'_> {
    /// Expands words, and splits those that are one expansion without quotes.
    pub(super) fn arguments(&mut self, words: &[Word]) -> Result<Vec<Argument>, Message> {
        let mut arguments = Vec::new();
        for word in words {
            if matches!(&*word.raw, "\"$@\"" | "$@" | "\"${@}\"") {
                self.budget.spend(self.parameters.iter().map(|it| 1 + it.as_str().len()).sum())?;
                arguments.extend(self.parameters.iter().cloned());
                continue;
            }
            let text = self.expand(word)?;
            if let [Part::Parameter { .. } | Part::Output(_)] = word.parts[..] {
                let split = |it: &str| Argument { text: Text::new(it, &word.position), raw: it.into() };
                arguments.extend(text.as_str().split_whitespace().map(split));
            } else {
                arguments.push(Argument { text, raw: word.raw.clone() });
            }
        }
        Ok(arguments)
    }

    pub(super) fn expand(&mut self, word: &Word) -> Result<Text, Message> {
        self.join(&word.parts, &word.position)
    }

    fn join(&mut self, parts: &[Part], start: &Position) -> Result<Text, Message> {
        let mut text = Text::new("", start);
        for part in parts {
            let before = text.as_str().len();
            let position = text.position(before);
            match part {
                Part::Text(literal) => text.push_range(literal, 0..literal.as_str().len()),
                Part::Parameter { name, operator, argument } => {
                    let argument = self.join(argument, &position)?;
                    text.push(&self.parameter(name, operator, &argument)?, &position);
                }
                Part::Output(statements) => {
                    let output = self.subshell(|shell| shell.list(statements, &Text::default()))?.output;
                    text.push_range(&output, 0..output.as_str().trim_end_matches('\n').len());
                    if !output.gaps.is_empty() {
                        text.push(&UNKNOWN.to_string(), &position);
                    }
                }
                Part::Arithmetic(parts) => {
                    let expression = self.join(parts, &position)?;
                    let value = self.sum(expression.as_str());
                    text.push(&value.map_or(UNKNOWN.to_string(), |it| it.to_string()), &position);
                }
                Part::Array(items) => {
                    // Bitnami's chart lists the commands that create topics in an array, and runs them in a loop.
                    for item in items.iter().filter(|item| item.raw.contains("kafka-topics")) {
                        let script = self.expand(item)?;
                        self.run_script(&script)?;
                    }
                    text.push(&UNKNOWN.to_string(), &position);
                }
                Part::Unknown => text.push(&UNKNOWN.to_string(), &position),
            }
            self.budget.spend(1 + text.as_str().len() - before)?;
        }
        Ok(text)
    }

    /// A variable that no file sets is unknown, because the image may set it.
    fn parameter(&mut self, name: &str, operator: &str, argument: &Text) -> Result<String, Message> {
        self.used_variables.insert(name.to_owned());
        let positional = name.parse::<usize>().ok().and_then(|number| self.parameters.get(number.checked_sub(1)?));
        let value = positional.map(Argument::as_str).or(self.value(name)).map(str::to_owned);
        let is_missing = value.as_ref().is_none_or(|value| value.is_empty() && operator.starts_with(':'));
        let result = match operator {
            ":-" | "-" if is_missing => Some(argument.as_str().to_owned()),
            ":=" | "=" if is_missing => {
                let text = Text::new(&format!("{name}={}", argument.as_str()), &argument.position(0));
                self.assign(&Argument { text, raw: "".into() }, false);
                Some(argument.as_str().to_owned())
            }
            "#" | "##" | "%" | "%%" => {
                self.budget.spend(MAX_PATTERN + value.as_ref().map_or(0, String::len))?;
                value.and_then(|value| strip(&value, operator, argument.as_str()))
            }
            _ => value,
        };
        Ok(result.unwrap_or(UNKNOWN.to_string()))
    }

    /// Evaluates an expression without parentheses.
    fn sum(&self, expression: &str) -> Option<i64> {
        let (mut total, mut sign) = (0_i64, 1);
        for term in expression.split_inclusive(['+', '-']) {
            total = total.checked_add(self.product(term.trim_end_matches(['+', '-']))?.checked_mul(sign)?)?;
            sign = if term.ends_with('-') { -1 } else { 1 };
        }
        Some(total)
    }

    fn product(&self, term: &str) -> Option<i64> {
        let (mut total, mut operator) = (1_i64, Some('*'));
        for factor in term.split_inclusive(['*', '/', '%']) {
            let operand = factor.trim_end_matches(['*', '/', '%']).trim();
            let number = self.value(operand).unwrap_or(operand).trim().parse().ok()?;
            total = match operator {
                Some('*') => total.checked_mul(number),
                Some('/') => total.checked_div(number),
                _ => total.checked_rem(number),
            }?;
            operator = factor.chars().last();
        }
        Some(total)
    }
}

/// Translates a pattern of the shell to a regular expression, in which `any` stands for `*`.
fn translate(pattern: &str, any: &str) -> Option<String> {
    let part = |character: char| match character {
        '*' => any.to_owned(),
        '?' => ".".to_owned(),
        _ => regex_lite::escape(&character.to_string()),
    };
    (pattern.len() <= MAX_PATTERN && !pattern.contains([UNKNOWN, '['])).then(|| pattern.chars().map(part).collect())
}

/// Whether a value matches a pattern of the shell; `None` if that is not known.
pub(super) fn matches(value: &str, pattern: &str) -> Option<bool> {
    let expression = Regex::new(&format!("(?s)^{}$", translate(pattern, ".*")?)).ok()?;
    (!value.contains(UNKNOWN)).then(|| expression.is_match(value))
}

/// Removes a prefix or a suffix, as `${value##pattern}` does.
fn strip(value: &str, operator: &str, pattern: &str) -> Option<String> {
    let pattern = translate(pattern, if operator == "#" { ".*?" } else { ".*" })?;
    let expression = match operator {
        "%" => format!("^(.*){pattern}$"),
        "%%" => format!("^(.*?){pattern}$"),
        _ => format!("^{pattern}(.*)$"),
    };
    let rest = Regex::new(&expression).ok()?.replace(value, "$1").into_owned();
    (rest.contains(UNKNOWN) || !value.contains(UNKNOWN)).then_some(rest)
}
