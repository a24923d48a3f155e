//! Refuses text on which the recursive parser of hcl-rs would overflow its stack.

use crate::{Input, Message};

/// The maximum nesting of brackets, strings and template directives.
const MAX_DEPTH: usize = 32;
/// The maximum number of operators of one expression. Each adds a level to the syntax tree.
const MAX_OPERATORS: usize = 64;

#[derive(Clone, Copy, PartialEq)]
enum Mode<'a> {
    Code,
    Quoted,
    /// A heredoc with its delimiter, or a template file.
    Text(Option<&'a str>),
}

/// An open bracket or string.
struct Level<'a> {
    mode: Mode<'a>,
    /// The operators of the current expression.
    operators: usize,
    /// The open `%{ if }` and `%{ for }`.
    directives: usize,
}

/// Checks a file, which is a template or else a body.
pub(super) fn check(input: &Input, is_template: bool) -> Result<(), Message> {
    let level = |mode| Level { mode, operators: 0, directives: 0 };
    let mut levels = vec![level(if is_template { Mode::Text(None) } else { Mode::Code })];
    let mut rest = input.text.as_str();
    while let Some(first) = rest.chars().next() {
        let is_nested = levels.len() > 1;
        let Some(top) = levels.last_mut() else { break };
        let until = |end: &str, from: usize| rest[from..].find(end).map_or(rest.len(), |at| from + at + end.len());
        let starts = |prefixes: &[&str]| prefixes.iter().any(|prefix| rest.starts_with(prefix));
        let (mut length, mut opened, mut closes) = (first.len_utf8(), None, false);
        match (top.mode, first) {
            (Mode::Code, '#' | '/') if starts(&["#", "//"]) => length = until("\n", 0),
            (Mode::Code, '/') if starts(&["/*"]) => length = until("*/", 2),
            (Mode::Code, '<') if starts(&["<<"]) => {
                let after = rest[2..].strip_prefix('-').unwrap_or(&rest[2..]);
                length = rest.len() - after.len() + word(after).len();
                opened = Some(Mode::Text(Some(word(after))));
            }
            (Mode::Code, '"') => opened = Some(Mode::Quoted),
            (Mode::Code, '(' | '[' | '{') => opened = Some(Mode::Code),
            (Mode::Code, ')' | ']' | '}') => closes = is_nested,
            (Mode::Code, _) if starts(&["==", "!=", "<=", ">=", "&&", "||"]) => {
                top.operators += 1;
                length = 2;
            }
            (Mode::Code, '=' | ',') => top.operators = 0,
            (Mode::Code, '!' | '-' | '+' | '*' | '/' | '%' | '<' | '>' | '?') => top.operators += 1,
            (Mode::Code, '0'..='9') => length = rest.len() - rest.trim_start_matches(is_number_part).len(),
            (Mode::Code, _) => length = length.max(word(rest).len()),
            (_, '$' | '%') if starts(&["$${", "%%{"]) => length = 3,
            (_, '$' | '%') if starts(&["${", "%{"]) => {
                match word(rest[2..].trim_start_matches(|c: char| c == '~' || c.is_whitespace())) {
                    _ if first == '$' => {}
                    "endif" | "endfor" => top.directives = top.directives.saturating_sub(1),
                    "else" => {}
                    _ => top.directives += 1,
                }
                (length, opened) = (2, Some(Mode::Code));
            }
            (Mode::Quoted, '\\') if starts(&["\\\\", "\\\""]) => length = 2,
            (Mode::Quoted, '"') => closes = true,
            (Mode::Text(Some(delimiter)), '\n') => {
                closes = word(rest[1..].trim_start_matches([' ', '\t'])) == delimiter
            }
            _ => {}
        }
        levels.extend(opened.map(level));
        if closes {
            levels.pop();
        }
        let text = if levels.iter().map(|level| 1 + level.directives).sum::<usize>() > MAX_DEPTH {
            format!("the nesting exceeds the limit of {MAX_DEPTH} levels")
        } else if levels.iter().map(|level| level.operators).sum::<usize>() > MAX_OPERATORS {
            format!("this expression exceeds the limit of {MAX_OPERATORS} operators")
        } else {
            rest = &rest[length..];
            continue;
        };
        let line = input.text[..input.text.len() - rest.len()].matches('\n').count() + 1;
        return Err(Message::new(input.at(line), text).help("move a part of the expression into `locals`"));
    }
    Ok(())
}

/// The letter of an exponent belongs to its number, and so cannot begin an identifier that hides operators.
fn is_number_part(character: char) -> bool {
    character.is_ascii_digit() || matches!(character, 'e' | 'E')
}

/// The identifier with which a text begins.
fn word(text: &str) -> &str {
    let end = text.find(|c: char| !c.is_alphanumeric() && c != '_' && c != '-');
    &text[..end.unwrap_or(text.len())]
}
