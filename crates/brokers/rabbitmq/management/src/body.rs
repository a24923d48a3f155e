//! Reads the fields of a JSON body as leniently as RabbitMQ does.

use amqp::v091::{FieldTable, ShortString};
use rabbitmq_definitions::table_from_json;
use serde_json::{Value, json};

use crate::Response;

/// Parses a body, which must be empty or an object with the `required` keys.
pub fn parse(bytes: &[u8], required: &[&str]) -> Result<Value, Response> {
    let body = if bytes.is_empty() { Some(json!({})) } else { serde_json::from_slice(bytes).ok() };
    let body = body.filter(Value::is_object).ok_or_else(|| Response::bad_request("not_json"))?;
    let missing = required.iter().filter(|key| body.get(**key).is_none());
    let missing: Vec<_> = missing.map(|key| format!("{{key_missing,{key}}}")).collect();
    if missing.is_empty() { Ok(body) } else { Err(Response::bad_request(format!("[{}]", missing.join(",")))) }
}

/// RabbitMQ's error for a value of the wrong kind, which is a pair.
pub fn invalid(problem: &str, value: &Value) -> Response {
    Response::json(400, json!({"error": "bad_request", "reason": [problem, value]}))
}

/// A missing flag is false.
pub fn flag(value: &Value) -> Result<bool, Response> {
    let flag = value.as_bool().or_else(|| value.as_str()?.parse().ok()).or(value.is_null().then_some(false));
    flag.ok_or_else(|| invalid("not_boolean", value))
}

pub fn number<T: TryFrom<u64>>(value: &Value) -> Result<T, Response> {
    let number = value.as_u64().or_else(|| value.as_str()?.parse().ok());
    number.and_then(|number| number.try_into().ok()).ok_or_else(|| invalid("not_integer", value))
}

/// A missing text is empty.
pub fn text(value: &Value) -> Result<&str, Response> {
    value.as_str().or(value.is_null().then_some("")).ok_or_else(|| invalid("not_string", value))
}

pub fn table(body: &Value, key: &str) -> Result<FieldTable, Response> {
    table_from_json(&body[key]).map_err(|problem| Response::bad_request(format!("`{key}` {problem}")))
}

/// Checks that AMQP can carry a name or a routing key.
pub fn short(text: &str) -> Result<ShortString, Response> {
    let too_long = || Response::bad_request("a name, key or property must have at most 255 bytes, and no NUL");
    ShortString::try_new(text).ok().filter(|_| !text.contains('\0')).ok_or_else(too_long)
}
