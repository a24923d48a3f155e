//! Renders a caller's request, and the id of its fact.

use bytes::Bytes;
use judge::service_of;
use plan::input::Placeholders;
use plan::{Caller, HttpUrl, Plan};
use serde_json::Value;
use trace::Name;

use crate::Session;

/// The size of a response above which it is not part of a fact, in bytes.
const MAX_FACT_RESPONSE_BYTES: usize = 64 << 10;

/// One request, which all its attempts send unchanged.
pub struct Request {
    /// The URL with its placeholders filled in.
    pub url: String,
    /// The request line, the headers and the body.
    pub bytes: Bytes,
    /// The body, or without one the path and the query.
    pub id: String,
    has_body: bool,
    /// The request line and the headers that do not depend on the body.
    head: String,
}

impl Request {
    /// Renders a request with these values for its placeholders.
    pub fn new(caller: &Caller, url: &HttpUrl, values: &Placeholders, session: &Session) -> Request {
        let (values, cookie) = (&session.extend(values), session.cookie(""));
        let (target, authority) = (values.fill(&url.target), url.authority());
        let fields = caller.fields.as_ref().map(|fields| fields.to_json(values));
        let body = fields.or_else(|| caller.body.as_ref().map(|body| values.fill(body))).unwrap_or_default();
        let has_body = !body.is_empty();
        let is_json = body.trim_start().starts_with(['{', '[']);
        let content_type = if is_json { "application/json" } else { "text/plain; charset=utf-8" };
        let defaults = [("Host", authority.as_str()), ("User-Agent", "odradek"), ("Accept", "*/*")].into_iter();
        let defaults = defaults
            .chain(has_body.then_some(("Content-Type", content_type)))
            .chain(cookie.as_deref().map(|it| ("Cookie", it)));

        let mut head = format!("{} {target} HTTP/1.1\r\n", caller.method);
        for (name, value) in defaults.filter(|(name, _)| !caller.headers.keys().any(|it| it.eq_ignore_ascii_case(name)))
        {
            head += &format!("{name}: {value}\r\n");
        }
        for (name, value) in caller.headers.iter().map(|(name, value)| (name, values.fill(value))) {
            let cookies = name.eq_ignore_ascii_case("cookie").then(|| session.cookie(&value)).flatten();
            head += &format!("{name}: {}\r\n", cookies.unwrap_or(value));
        }
        let has_length = has_body || !matches!(caller.method.as_str(), "GET" | "HEAD");
        Request {
            url: format!("http://{authority}{target}"),
            bytes: to_bytes(&head, if has_length { Some(body.as_bytes()) } else { None }),
            head,
            id: if has_body { body } else { target },
            has_body,
        }
    }

    /// The body, unless there is none.
    pub fn body(&self) -> Option<&str> {
        if self.has_body { Some(&self.id) } else { None }
    }

    /// The same request with another body.
    pub fn with_body(self, body: &[u8]) -> Request {
        let bytes = to_bytes(&self.head, Some(body));
        Request { bytes, id: String::from_utf8_lossy(body).into_owned(), ..self }
    }

    /// [`Request::id`] with the field `response`, if the response is JSON. An id that is no JSON object then becomes the
    /// field `body` or `path`.
    pub fn id_with_response(&self, response: &[u8]) -> String {
        let response = Some(response).filter(|response| response.len() <= MAX_FACT_RESPONSE_BYTES);
        let Some(response) = response.and_then(|it| serde_json::from_slice::<Value>(it).ok()) else {
            return self.id.clone();
        };
        let mut fields = match serde_json::from_str(&self.id) {
            Ok(Value::Object(fields)) => fields,
            other => {
                let value = other.unwrap_or_else(|_| self.id.as_str().into());
                [(if self.has_body { "body" } else { "path" }.to_owned(), value)].into_iter().collect()
            }
        };
        fields.entry("response").or_insert(response);
        Value::Object(fields).to_string()
    }
}

/// Without a body, the request has no `Content-Length`.
fn to_bytes(head: &str, body: Option<&[u8]>) -> Bytes {
    let length = body.map(|body| format!("Content-Length: {}\r\n", body.len())).unwrap_or_default();
    [format!("{head}{length}Connection: close\r\n\r\n").as_bytes(), body.unwrap_or_default()].concat().into()
}

/// The bytes that a request shares with the same request of another caller, which may go to another instance at another time.
/// `None` if all requests of the node are equal, so that their content identifies none.
pub fn identity(plan: &Plan, node: Name, call: u64) -> Option<Bytes> {
    let caller = plan.caller(service_of(node))?;
    let mut url = caller.parse_url(plan).ok()?;
    url.host = caller.target(plan)?.name;
    let bytes = |call| {
        Request::new(caller, &url, &Placeholders::new(plan.warmup_seed(), node.as_str(), call, 0), &Session::default())
            .bytes
    };
    Some(bytes(call)).filter(|own| *own != bytes(call + 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(keys: &str) -> Request {
        let text = format!(
            "schema = 1\nname = 's'\nintent = 'A test.'\nseed = 1\nservice = [{{ name = 'api', port = 81, command = ['a'] }}]\n\
             [[caller]]\nname = 'c'\nurl = '{{url:api}}/o/{{n}}'\nrate = '1/s'\n{keys}"
        );
        let plan: Plan =
            scenario::Scenario::parse("s.toml", &text, &Default::default()).unwrap().resolve(1, None).unwrap();
        let caller = &plan.callers[0];
        Request::new(caller, &caller.parse_url(&plan).unwrap(), &Placeholders::new(1, "c-0", 7, 0), &Session::default())
    }

    #[test]
    fn a_header_of_the_scenario_replaces_the_default_and_the_length_counts_bytes() {
        assert_eq!(
            request("fields = { id = 'ü{n}' }\nheaders = { accept = 'a/{client}' }").bytes,
            "POST /o/7 HTTP/1.1\r\nHost: api:81\r\nUser-Agent: odradek\r\nContent-Type: application/json\r\n\
             accept: a/c-0\r\nContent-Length: 12\r\nConnection: close\r\n\r\n{\"id\":\"ü7\"}"
        );
    }

    #[test]
    fn a_response_in_json_becomes_a_field_of_the_fact() {
        for (keys, response, id) in [
            ("fields = { id = 1 }", "{\"id\": 2}", r#"{"id":1,"response":{"id":2}}"#),
            ("fields = { id = 1 }", "done", r#"{"id":1}"#),
            ("body = 'a={n}'", "2", r#"{"body":"a=7","response":2}"#),
            ("", "[2]", r#"{"path":"/o/7","response":[2]}"#),
            ("", "", "/o/7"),
        ] {
            assert_eq!(request(keys).id_with_response(response.as_bytes()), id);
        }
    }
}
