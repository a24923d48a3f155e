//! Sends one HTTP request on a connection of its own, and reads the response.

use callers::{Attempt, Request};
use harness::context::RunContext;
use host::{CloseReason, ConnectFailure, Connection, Host};
use http1::{ResponseError, ResponseParser};
use plan::HttpUrl;
use trace::EventId;

use crate::routes;

pub async fn connect(
    run: &RunContext,
    host: &Host,
    url: &HttpUrl,
    cause: EventId,
) -> Result<Connection, ResponseError> {
    let address = (if url.is_local() { "localhost" } else { &url.host }, url.port);
    routes::connect(run, host, address, http1::framing(), cause).await.map_err(|failure| match failure {
        ConnectFailure::TimedOut => "timed out",
        ConnectFailure::Refused | ConnectFailure::Unknown => "connection refused",
    })
}

/// `cause` becomes the latest event on the connection.
pub async fn send(mut connection: Connection, method: &str, request: &Request, cause: &mut EventId) -> Attempt {
    *cause = connection.sender.send(*cause, request.bytes.clone()).await.map_err(describe_close)?;
    let mut parser = ResponseParser::new(method);
    loop {
        let frame = connection.receiver.next().await;
        *cause = frame.as_ref().map_or_else(|_| connection.receiver.last_event(), |frame| frame.cause);
        match frame {
            Ok(frame) => match parser.push(&frame.bytes)? {
                Some(response) => return Ok(response),
                None => continue,
            },
            Err(CloseReason::PeerClosed) => return parser.finish(),
            Err(reason) => return Err(describe_close(reason)),
        }
    }
}

fn describe_close(reason: CloseReason) -> ResponseError {
    match reason {
        CloseReason::Reset => "connection reset",
        CloseReason::TimedOut => "timed out",
        _ => "connection closed",
    }
}
