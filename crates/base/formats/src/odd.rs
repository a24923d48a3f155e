//! Turns ordinary inputs into odd ones, for `phases.odd_inputs`.

use serde_json::Value;

/// The number of ordinary inputs before the first odd one.
const FIRST: u64 = 4;
/// The number of an input's fields that are changed.
const MAX_FIELDS: usize = 10;
/// The size of a large value. All brokers accept a message of this size by default.
const LARGE_BYTES: usize = 100_000;
/// The number of inputs among which all odd ones are, with some ordinary ones after the last.
pub const INPUTS_WITH_ODD_ONES: u64 = FIRST + 2 * (2 * MAX_FIELDS as u64 + 5) + FIRST;

/// An input that has been changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OddInput {
    /// The value or the body that is sent.
    pub bytes: Vec<u8>,
    /// The change, as the end of a sentence that begins with "the input".
    pub description: String,
}

impl OddInput {
    /// The odd form of input `n`, whose ordinary form is `body`. `None` if that input stays as it is.
    ///
    /// Every second input is odd, until each change has been sent once. The changes that are most common in practice come first.
    pub fn of(body: &[u8], n: u64) -> Option<OddInput> {
        let distance = n.checked_sub(FIRST)?;
        if distance % 2 == 1 || n >= INPUTS_WITH_ODD_ONES || body.is_empty() {
            return None;
        }
        let mut changes = serde_json::from_slice(body).map(|json| field_changes(&json)).unwrap_or_default();
        changes.push(OddInput::new(&body[..body.len() / 2], "is cut off in the middle"));
        changes.push(OddInput::new([b"\xff\xfe\x00", body].concat(), "begins with bytes that are not UTF-8"));
        changes.push(OddInput::new("", "is empty"));
        changes.into_iter().nth((distance / 2) as usize)
    }

    fn new(bytes: impl Into<Vec<u8>>, description: impl Into<String>) -> OddInput {
        OddInput { bytes: bytes.into(), description: description.into() }
    }
}

fn field_changes(json: &Value) -> Vec<OddInput> {
    let mut fields = Vec::new();
    add_fields(json, &mut Vec::new(), &mut fields);
    fields.truncate(MAX_FIELDS);
    let mut changes = Vec::new();
    for (path, value) in &fields {
        let (other, kind) = match value {
            Value::String(text) => (Value::from(digits_of(text)), "a number"),
            other => (Value::from(other.to_string()), "a text"),
        };
        changes.push(with_field(json, path, Some(other), format!("has {kind} in `{}`", path.join("."))));
    }
    for (path, _) in &fields {
        changes.push(with_field(json, path, None, format!("lacks `{}`", path.join("."))));
    }
    if let Some((path, _)) = fields.last() {
        changes.push(with_field(json, path, Some(Value::Null), format!("has null in `{}`", path.join("."))));
    }
    if let Some((path, _)) = fields.iter().rfind(|(_, value)| value.is_string()) {
        let description = format!("has a text of {} kB in `{}`", LARGE_BYTES / 1000, path.join("."));
        changes.push(with_field(json, path, Some("x".repeat(LARGE_BYTES).into()), description));
    }
    changes
}

/// The number in a text such as `o-17`, so that an id stays unique. 7 if there is none.
fn digits_of(text: &str) -> u32 {
    text.replace(|character: char| !character.is_ascii_digit(), "").parse().unwrap_or(7)
}

/// Adds each value that has no parts. The first element of an array stands for all.
fn add_fields<'a>(json: &'a Value, path: &mut Vec<String>, fields: &mut Vec<(Vec<String>, &'a Value)>) {
    let parts: Vec<(String, &Value)> = match json {
        Value::Object(object) => object.iter().map(|(name, value)| (name.clone(), value)).collect(),
        Value::Array(elements) => elements.first().map(|first| ("0".to_owned(), first)).into_iter().collect(),
        _ if path.is_empty() => return,
        _ => return fields.push((path.clone(), json)),
    };
    for (name, value) in parts {
        path.push(name);
        add_fields(value, path, fields);
        path.pop();
    }
}

/// Replaces the field at the path, or removes it if `value` is `None`.
fn with_field(json: &Value, path: &[String], value: Option<Value>, description: String) -> OddInput {
    let mut changed = json.clone();
    let (name, parents) = path.split_last().expect("a field has a name");
    let mut parent = &mut changed;
    for name in parents {
        parent = if parent.is_array() { &mut parent[0] } else { &mut parent[name] };
    }
    match (parent, value) {
        (Value::Array(elements), Some(value)) => elements[0] = value,
        (Value::Array(elements), None) => elements.clear(),
        (Value::Object(fields), Some(value)) => _ = fields.insert(name.clone(), value),
        (Value::Object(fields), None) => _ = fields.remove(name),
        _ => unreachable!("only objects and arrays have fields"),
    }
    OddInput::new(changed.to_string(), description)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn all_of(body: &str) -> Vec<(u64, OddInput)> {
        (0..200).filter_map(|n| Some((n, OddInput::of(body.as_bytes(), n)?))).collect()
    }

    #[test]
    fn each_field_gets_another_type_and_is_left_out_and_an_ordinary_input_follows_each_odd_one() {
        let odd = all_of(r#"{"amount":100,"lines":[{"sku":"a"}]}"#);
        let bodies: Vec<_> = odd.iter().take(4).map(|(_, odd)| String::from_utf8_lossy(&odd.bytes)).collect();
        let expected = [
            r#"{"amount":"100","lines":[{"sku":"a"}]}"#,
            r#"{"amount":100,"lines":[{"sku":7}]}"#,
            r#"{"lines":[{"sku":"a"}]}"#,
            r#"{"amount":100,"lines":[{}]}"#,
        ];
        assert_eq!(bodies, expected);
        assert_eq!(odd[1].1.description, "has a number in `lines.0.sku`");
        assert_eq!(Vec::from_iter(odd.iter().map(|(n, _)| *n)), [4, 6, 8, 10, 12, 14, 16, 18, 20]);
    }

    #[test]
    fn a_body_with_many_fields_still_gets_the_bytes_that_do_not_parse() {
        let fields: Vec<String> = (0..30).map(|index| format!(r#""f{index}":"a""#)).collect();
        for body in [format!("{{{}}}", fields.join(",")), "<a>1</a>".to_owned()] {
            let (n, last) = all_of(&body).pop().unwrap();
            assert_eq!(last.description, "is empty");
            assert!(n + FIRST < INPUTS_WITH_ODD_ONES);
        }
    }
}
