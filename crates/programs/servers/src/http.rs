//! Sends a request to a server whose API is HTTP.

use http1::{Response, ResponseParser};
use plan::Problem;

use crate::Client;

/// Sends one request on a connection of its own. `headers` are whole lines.
///
/// # Errors
/// If there is no response, or its status is that of an error. The text then quotes the server's.
pub async fn send(
    client: &dyn Client,
    method: &str,
    target: &str,
    headers: &str,
    body: &str,
) -> Result<String, Problem> {
    let mut connection = client.connect().await?;
    let request = format!(
        "{method} {target} HTTP/1.1\r\nHost: localhost\r\n{headers}Content-Length: {}\r\n\r\n{body}",
        body.len()
    );
    let broken = |reason| format!("the connection ended: {reason:?}");
    connection.sender.send(client.cause(), request.into_bytes().into()).await.map_err(broken)?;
    let mut parser = ResponseParser::new(method);
    let Response { status, body, .. } = loop {
        let frame = connection.receiver.next().await.map_err(broken)?;
        if let Some(response) = parser.push(&frame.bytes)? {
            break response;
        }
    };
    let text = String::from_utf8_lossy(&body).into_owned();
    if status >= 400 {
        const MAX_QUOTED_BYTES: usize = 400;
        return Err(
            format!("status {status}: \"{}\"", processes::lines::truncate(text.trim(), MAX_QUOTED_BYTES)).into()
        );
    }
    Ok(text)
}
