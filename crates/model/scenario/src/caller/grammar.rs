//! Lists the keys of `[[caller]]`.

use crate::grammar::{Key, key};

#[rustfmt::skip] // one row per line
pub(crate) static KEYS: &[Key] = &[
    key("caller", "name", "\"browser\"", "The caller's name. Its nodes are NAME-0, NAME-1 and so on."),
    key("caller", "count", "2", "The number of nodes, each of which sends at `rate`; default: 1."),
    key("caller", "url", "\"{url:api}/orders\"", "The URL of a service or a stub, in plain HTTP. Its path and query, `fields`, `body` and `headers` are templates: `{n}` is the request's number, from 0 and unique among the caller's nodes, `{client}` the node's name, `{uuid}` a UUID, and `{timestamp}` and `{millis}` the time."),
    key("caller", "method", "\"PUT\"", "The method; default: POST with `fields` or `body`, and otherwise GET."),
    key("caller", "rate", "\"5/s\"", "The requests of each node. A request does not wait for the response to an earlier one."),
    key("caller", "bursts", "[{ at = \"5s\", count = 20 }]", "Requests that each node begins at once, besides its rate. `at` counts from the start of chaos."),
    key("caller", "delay", "\"5s\"", "The time between the target's first listening and the first request, so that the services can finish starting; default: 0s."),
    key("caller", "fields", "{ id = \"o-{n}\", total = 12 }", "The body as a JSON object, with the types and the nesting of a producer's `fields`."),
    key("caller", "body", "\"id=o-{n}&total=12\"", "Instead of `fields`: the body as a text."),
    key("caller", "headers", "{ Idempotency-Key = \"{uuid}\" }", "Further headers. `Content-Type` defaults to `application/json` for a body in JSON, and otherwise to `text/plain`."),
    key("caller", "setup", "[{ url = \"{url:api}/login\", fields = { user = \"ann\" } }]", "Requests before the first, such as a login, each with `url`, `method`, `headers`, and `fields` or `body`. Later requests send their cookies, and `{response:token}` is the field `token` of their responses."),
    key("caller", "timeout", "\"2s\"", "The limit for one attempt, from its connect to the end of its response; default: 5s."),
    key("caller", "retries", "3", "The number of times that the same request is sent again after no response, or after status 408, 429 or 5xx; default: 0."),
    key("caller", "backoff", "\"200ms\"", "The time between two attempts; default: 1s."),
    key("caller", "fact", "\"accepted\"", "The name of the fact that each accepted request reports; default: the caller's name."),
    key("caller", "accepted", "[200, 303]", "The statuses with which the service accepts a request, from 200 to 499; default: 200 to 299."),
];
