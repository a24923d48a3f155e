//! Labels the requests of ClickHouse's HTTP interface. A statement is in the parameter `query`, in the body, or begins in one and goes on in the other.

pub mod native;

use strings::percent_decode;

use super::{Operation, Rejection, Request, lines};
use crate::labels::MAX_CONTENT_BYTES;
use crate::protocols::requests::Requests;
use crate::protocols::sql::{Dialect, statements};
use crate::{Role, StepName};

const INSERT: &str = "INSERT";

/// A temporary error of the server.
struct Exception {
    code: i32,
    text: &'static str,
}

impl Exception {
    /// The error that a write with this verb can get. Only an insert adds parts, and any statement counts as a query.
    fn of(verb: &str) -> Exception {
        if verb == INSERT {
            let text = "Too many parts. Merges are processing significantly slower than inserts. (TOO_MANY_PARTS)";
            return Exception { code: 252, text };
        }
        Exception { code: 202, text: "Too many simultaneous queries. (TOO_MANY_SIMULTANEOUS_QUERIES)" }
    }
}

/// The verb and the table of a statement, and its role. `None` for a routine one.
fn label(text: &[u8]) -> Option<(StepName, Role)> {
    let start = &text[..text.len().min(2 * MAX_CONTENT_BYTES)];
    let step = statements(start, Dialect::MySql).first()?.step(&mut Requests::default(), &[])?;
    let mut label = StepName::new(step.name.verb());
    if let Some(table) = step.name.object() {
        label = label.with_object(table);
    }
    Some((label, step.role))
}

/// `None` for a routine request.
pub(super) fn operation(request: &Request) -> Option<Operation> {
    let query = percent_decode(&request.parameter("query").unwrap_or_default().replace('+', " "));
    let body = request.body.as_deref().unwrap_or_default();
    let (label, role) = if query.is_empty() && request.body.is_none() {
        // The statement is in a body with an unknown compression.
        (StepName::new("POST"), Role::Write)
    } else {
        label(&[query.as_bytes(), b"\n", &body[..body.len().min(MAX_CONTENT_BYTES)]].concat())?
    };
    // A binary format has no lines, but its pieces still have the ids.
    let rows = lines(body).flat_map(|line| line.chunks(MAX_CONTENT_BYTES));
    let items = lines(query.as_bytes()).chain(rows).map(<[u8]>::to_vec).collect();
    Some(Operation { label, role, items })
}

/// The response with which the server refuses a write.
pub(super) fn rejection(verb: &str) -> Rejection {
    let Exception { code, text } = Exception::of(verb);
    Rejection {
        status: "500 Internal Server Error",
        headers: format!("Content-Type: text/plain; charset=UTF-8\r\nX-ClickHouse-Exception-Code: {code}\r\n"),
        body: format!("Code: {code}. DB::Exception: {text}\n"),
    }
}
