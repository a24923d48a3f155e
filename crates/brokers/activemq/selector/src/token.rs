//! Splits a selector into tokens.

use crate::{CONVERSION_PREFIX, ParseError, Value};

const KEYWORDS: [&str; 11] = ["NOT", "AND", "OR", "BETWEEN", "LIKE", "ESCAPE", "IN", "IS", "NULL", "XPATH", "XQUERY"];
/// A symbol comes before its prefixes.
const SYMBOLS: [&str; 14] = ["<>", "<=", ">=", "<", ">", "=", "+", "-", "*", "/", "%", "(", ")", ","];

#[derive(Clone, PartialEq, Debug)]
pub enum Token {
    /// A keyword in upper case, or a symbol.
    Fixed(&'static str),
    Identifier(String),
    Literal(Value),
    End,
}

/// Returns each token with the number of characters before it. The last is [`Token::End`].
pub fn tokenize(text: &str) -> Result<Vec<(usize, Token)>, ParseError> {
    let mut rest = text.strip_prefix(CONVERSION_PREFIX).unwrap_or(text);
    let (mut position, mut tokens) = (text.len() - rest.len(), Vec::new());
    while let Some(first) = rest.chars().next() {
        let length = if first.is_ascii_whitespace() {
            1
        } else {
            let (length, token) = next_token(rest, first).map_err(|problem| ParseError::new(position, problem))?;
            tokens.push((position, token));
            length
        };
        position += rest[..length].chars().count();
        rest = &rest[length..];
    }
    tokens.push((position, Token::End));
    Ok(tokens)
}

/// Returns the token at the start of `text`, and its length in bytes.
fn next_token(text: &str, first: char) -> Result<(usize, Token), String> {
    match first {
        '\'' => string(text),
        '0'..='9' | '.' => number(text),
        'a'..='z' | 'A'..='Z' | '_' | '$' => Ok(word(text)),
        '"' => Err("strings need single quotes".into()),
        '!' => Err("unexpected `!`; write `<>` or NOT".into()),
        _ => match SYMBOLS.iter().find(|symbol| text.starts_with(**symbol)) {
            Some(symbol) => Ok((symbol.len(), Token::Fixed(symbol))),
            None => Err(format!("unexpected character {first:?}")),
        },
    }
}

fn word(text: &str) -> (usize, Token) {
    let length = text.bytes().take_while(|it| it.is_ascii_alphanumeric() || b"_$".contains(it)).count();
    let token = match text[..length].to_ascii_uppercase().as_str() {
        "TRUE" => Token::Literal(Value::Bool(true)),
        "FALSE" => Token::Literal(Value::Bool(false)),
        upper => match KEYWORDS.iter().find(|keyword| **keyword == upper) {
            Some(keyword) => Token::Fixed(keyword),
            None => Token::Identifier(text[..length].to_owned()),
        },
    };
    (length, token)
}

fn string(text: &str) -> Result<(usize, Token), String> {
    let mut end = 0;
    // Two quotes in a row stand for one.
    while text[end..].starts_with('\'') {
        end += 2 + text[end + 1..].find('\'').ok_or("the string has no closing quote")?;
    }
    Ok((end, Token::Literal(Value::Text(text[1..end - 1].replace("''", "'")))))
}

fn number(text: &str) -> Result<(usize, Token), String> {
    let bytes = text.as_bytes();
    let is_hex = text.starts_with("0x") || text.starts_with("0X");
    let is_part = |index: &usize| match bytes[*index] {
        b'+' | b'-' => !is_hex && bytes[index - 1].eq_ignore_ascii_case(&b'e'),
        byte => byte.is_ascii_alphanumeric() || byte == b'.',
    };
    let literal = &text[..(0..bytes.len()).take_while(is_part).count()];
    let value = if is_hex {
        i64::from_str_radix(&literal[2..], 16).ok().map(Value::Integer)
    } else if literal.contains(['.', 'e', 'E']) {
        literal.parse().ok().map(Value::Float)
    } else if literal.starts_with('0') {
        i64::from_str_radix(literal, 8).ok().map(Value::Integer)
    } else {
        literal.strip_suffix(['l', 'L']).unwrap_or(literal).parse().ok().map(Value::Integer)
    };
    let value = value.ok_or_else(|| format!("`{literal}` is not a number, or exceeds 64 bits"))?;
    Ok((literal.len(), Token::Literal(value)))
}
