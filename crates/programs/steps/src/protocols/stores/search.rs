//! Labels the requests of the REST API of OpenSearch and Elasticsearch.

use serde_json::{Value, json};
use strings::percent_decode;

use super::{Operation, Rejection, Request, Store, lines};
use crate::labels::{is_among, printable, stable_name};
use crate::{Role, StepName};

/// The APIs with which a client finds the nodes, and reads their state.
const ROUTINE: &str = "_cluster _nodes _cat _xpack _license _stats";
/// The APIs that only read, although they take a POST.
const READS: &str = "_search _msearch _count _mget _field_caps _explain _termvectors";
/// The verbs of the requests that wait in a node's queue of writes.
const QUEUED: &str = "bulk index update delete";

/// The decoded segments of a request's path.
fn segments(request: &Request) -> Vec<String> {
    let path = request.head.target.split('?').next().unwrap_or_default();
    path.split('/').filter(|it| !it.is_empty()).map(percent_decode).collect()
}

/// `None` for a routine request.
pub(super) fn operation(request: &Request) -> Option<Operation> {
    let head = &request.head;
    let body = request.body.as_deref().unwrap_or_default();
    let segments = segments(request);
    let first = segments.first()?;
    if is_among(first, ROUTINE) {
        return None;
    }
    let api = segments.iter().find(|segment| segment.starts_with('_')).map_or("", String::as_str);
    let is_read = matches!(head.method.as_str(), "GET" | "HEAD") || is_among(api, READS);
    let verb = match (api, head.method.as_str()) {
        ("_doc" | "_create", "PUT" | "POST") => "index".to_owned(),
        ("_doc" | "", method) => method.to_ascii_lowercase(),
        (api, _) => api[1..].to_owned(),
    };
    let mut label = StepName::new(&printable(&verb).replace(' ', "_"));
    if !first.starts_with('_') {
        label = label.with_object(&stable_name(first));
    }
    let role = if is_read { Role::Read } else { Role::Write };
    let items = if api == "_bulk" {
        bulk_actions(body).into_iter().map(|(action, document)| [action, b"\n", document].concat()).collect()
    } else {
        vec![[segments.join("\n").as_bytes(), b"\n", body].concat()]
    };
    Some(Operation { label, role, items })
}

/// The line of each action, with that of its document. A deletion has an empty one.
fn bulk_actions(body: &[u8]) -> Vec<(&[u8], &[u8])> {
    let mut lines = lines(body);
    let mut actions = Vec::new();
    while let Some(line) = lines.next() {
        let action: Value = serde_json::from_slice(line).unwrap_or_default();
        let document = if action.get("delete").is_some() { None } else { lines.next() };
        actions.push((line, document.unwrap_or_default()));
    }
    actions
}

/// The position and the type of error of each action that has failed, in the response to a bulk request.
pub(super) fn failed_items(body: &[u8]) -> Vec<(usize, String)> {
    let response: Value = serde_json::from_slice(body).unwrap_or_default();
    let error_of = |item: &Value| Some(item.as_object()?.values().next()?.get("error")?["type"].as_str()?.to_owned());
    let items = response["items"].as_array().into_iter().flatten().enumerate();
    items.filter_map(|(position, item)| Some((position, error_of(item)?))).collect()
}

/// The response with which an overloaded node refuses a write.
pub(super) fn rejection(store: Store, verb: &str, request: &Request) -> Rejection {
    let error = if is_among(verb, QUEUED) {
        let prefix = if store == Store::Elasticsearch { "es_" } else { "" };
        json!({ "type": format!("{prefix}rejected_execution_exception"), "reason": "rejected execution of a write: the queue is full" })
    } else {
        json!({ "type": "circuit_breaking_exception", "reason": "[parent] Data too large", "durability": "TRANSIENT" })
    };
    let headers = "Content-Type: application/json; charset=UTF-8\r\n".to_owned();
    if verb == "bulk"
        && let Some(items) = rejected_items(request, &error)
    {
        let body = json!({ "took": 0, "errors": true, "items": items }).to_string();
        return Rejection { status: "200 OK", headers, body };
    }
    let mut with_cause = error.clone();
    with_cause["root_cause"] = json!([error]);
    let body = json!({ "error": with_cause, "status": 429 }).to_string();
    Rejection { status: "429 Too Many Requests", headers, body }
}

/// The result of each action of a bulk request. `None` unless the actions are JSON. A node can refuse the request as a whole too.
fn rejected_items(request: &Request, error: &Value) -> Option<Vec<Value>> {
    let index_of_path = segments(request).into_iter().next().filter(|first| !first.starts_with('_'));
    let mut items = Vec::new();
    for (position, (line, _)) in bulk_actions(request.body.as_deref()?).into_iter().enumerate() {
        let action: Value = serde_json::from_slice(line).ok()?;
        let (verb, target) = action.as_object()?.iter().next()?;
        let index = target["_index"].as_str().or(index_of_path.as_deref());
        // A node generates the missing ids before it queues the actions.
        let id = match &target["_id"] {
            Value::String(id) => id.clone(),
            Value::Null => format!("odradek-refused-{position}"),
            number => number.to_string(),
        };
        items.push(json!({ verb: { "_index": index, "_id": id, "status": 429, "error": error } }));
    }
    Some(items)
}
