//! Models callers: built-in clients that send HTTP requests to a service.

mod url;

use indexmap::IndexMap;

use super::input::Fields;
use crate::keys::{AnyKey, Custom, declare_keys};
use crate::{Burst, Duration, Rate, limits};

pub use self::url::HttpUrl;

declare_keys! {
    /// A built-in client that sends HTTP/1.1 requests at a fixed rate, until the producers stop.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Caller {
        /// The requests before the first. Only their URL, method, headers and body count.
        pub setup: Vec<Caller>,
    }

    /// The keys of `[[caller]]`.
    pub mod keys {
        /// The caller's name. Its nodes are NAME-0, NAME-1 and so on.
        NAME("name", example = r#""browser""#): String, required => name;
        /// The number of nodes, each of which sends at `rate`; default: 1.
        COUNT("count", example = "2"): u32 = 1, range(1, limits::CALLERS as i64), always => count;
        /// The URL of a service or a stub, in plain HTTP. Its path and query, `fields`, `body` and `headers` are
        /// templates: `{n}` is the request's number, from 0 and unique among the caller's nodes, `{client}` the node's
        /// name, `{uuid}` a UUID, and `{timestamp}` and `{millis}` the time.
        URL("url", example = r#""{url:api}/orders""#): String, required => url;
        /// The method; default: POST with `fields` or `body`, and otherwise GET.
        METHOD("method", example = r#""PUT""#): String => method;
        /// The requests of each node. A request does not wait for the response to an earlier one.
        RATE("rate", example = r#""5/s""#): Rate = Rate::LOWEST, required => rate;
        /// Requests that each node begins at once, besides its rate. `at` counts from the start of chaos.
        BURSTS("bursts", example = r#"[{ at = "5s", count = 20 }]"#): Vec<Burst> = Vec::new() => bursts;
        /// The time between the target's first listening and the first request, so that the services can finish
        /// starting; default: 0s.
        DELAY("delay", example = r#""5s""#): Duration = Duration::ZERO, delay => delay;
        /// The body as a JSON object, with the types and the nesting of a producer's `fields`.
        FIELDS("fields", example = r#"{ id = "o-{n}", total = 12 }"#): Option<Fields> = None => fields;
        /// Instead of `fields`: the body as a text.
        BODY("body", example = r#""id=o-{n}&total=12""#): Option<String> = None => body;
        /// Further headers. `Content-Type` defaults to `application/json` for a body in JSON, and otherwise to
        /// `text/plain`.
        HEADERS("headers", example = r#"{ Idempotency-Key = "{uuid}" }"#):
            IndexMap<String, String> = IndexMap::new() => headers;
        /// Requests before the first, such as a login, each with `url`, `method`, `headers`, and `fields` or `body`.
        /// Later requests send their cookies, and `{response:token}` is the field `token` of their responses.
        SETUP("setup", example = r#"[{ url = "{url:api}/login", fields = { user = "ann" } }]"#): Custom;
        /// The limit for one attempt, from its connect to the end of its response; default: 5s.
        TIMEOUT("timeout", example = r#""2s""#): Duration = Duration::from_secs(5), delay, always => timeout;
        /// The number of times that the same request is sent again after no response, or after status 408, 429 or 5xx;
        /// default: 0.
        RETRIES("retries", example = "3"): u32 = 0, range(0, limits::RETRIES as i64), always => retries;
        /// The time between two attempts; default: 1s.
        BACKOFF("backoff", example = r#""200ms""#): Duration = Duration::from_secs(1), delay, always => backoff;
        /// The name of the fact that each accepted request reports; default: the caller's name.
        FACT("fact", example = r#""accepted""#): String => fact;
        /// The statuses with which the service accepts a request, from 200 to 499; default: 200 to 299.
        ACCEPTED("accepted", example = "[200, 303]"): Vec<u16> = Vec::new() => accepted;
    }
}

impl Caller {
    /// The keys that each of the requests in `setup` has.
    pub const REQUEST_KEYS: &[&dyn AnyKey] = &[keys::URL, keys::METHOD, keys::FIELDS, keys::BODY, keys::HEADERS];

    /// Whether a response with this status means that the target has accepted the request.
    pub fn accepts(&self, status: u16) -> bool {
        if self.accepted.is_empty() { matches!(status, 200..300) } else { self.accepted.contains(&status) }
    }
}
