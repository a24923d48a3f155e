//! Reads JSON without rounding its integers, and gives its decimals one form.

use bytes::Bytes;
use serde_json::Value;

/// An integer with more digits may not fit into 64 bits, and the JSON parser would round it.
const MAX_EXACT_DIGITS: usize = 18;

/// Parses JSON, and keeps the digits of long integers by reading them as strings.
pub fn parse_json(json: &[u8]) -> Option<Value> {
    let mut text = Vec::with_capacity(json.len());
    let mut rest = json;
    let mut is_in_string = false;
    while let Some(first) = rest.first() {
        let length = match first {
            b'\\' => rest.len().min(2),
            b'-' | b'0'..=b'9' if !is_in_string => number_length(rest),
            _ => 1,
        };
        let token = rest.split_off(..length)?;
        if token == b"\"" {
            is_in_string = !is_in_string;
        }
        let is_long_integer = length > MAX_EXACT_DIGITS && token[1..].iter().all(u8::is_ascii_digit);
        if is_long_integer {
            text.push(b'"');
            text.extend_from_slice(token);
            text.push(b'"');
        } else {
            text.extend_from_slice(token);
        }
    }
    serde_json::from_slice(&text).ok()
}

fn number_length(json: &[u8]) -> usize {
    json.iter().take_while(|byte| b"+-.eE0123456789".contains(byte)).count()
}

/// Makes a column's `12.50` equal to JSON's `12.5`, and `12.0` to `12`. Returns any other text as it is.
pub fn without_trailing_zeros(text: Bytes) -> Bytes {
    match str::from_utf8(&text) {
        Ok(number) if is_decimal(number) => text.slice(..number.trim_end_matches('0').trim_end_matches('.').len()),
        _ => text,
    }
}

fn is_decimal(text: &str) -> bool {
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let unsigned = text.strip_prefix('-').unwrap_or(text);
    unsigned.split_once('.').is_some_and(|(whole, fraction)| is_digits(whole) && is_digits(fraction))
}
