//! The socket server, with one task per connection. A connection's requests are handled one at a time, which keeps a
//! producer's batches in order. Kafka also mutes a channel until it has sent the response.

use std::rc::Rc;
use std::time::Duration;

use host::{Connection, Host, Listener};
use trace::{EventId, EventKind};
use wire::kafka::{
    self, Api, Request, RequestError, Response, decode_request, encode_response, unsupported_api_versions,
};

use crate::apis::{self, Handled, Services};
use crate::request::Context;

/// The request handler behind a listener: a broker or a controller.
pub trait Service: 'static {
    fn host(&self) -> &Host;

    fn handle(&self, context: Context, client_id: &str, request: Request) -> impl Future<Output = Handled>;

    /// Called after a Fetch response was sent to a follower.
    fn on_follower_response_sent(&self, _follower: i32, _sent: EventId) {}

    /// Called after a connection has ended.
    fn on_connection_closed(&self, _connection: u32, _cause: EventId) {}
}

impl Service for Services {
    fn host(&self) -> &Host {
        &self.partitions.local.host
    }

    fn handle(&self, context: Context, client_id: &str, request: Request) -> impl Future<Output = Handled> {
        apis::handle(self, context, client_id, request)
    }

    fn on_follower_response_sent(&self, follower: i32, sent: EventId) {
        self.partitions.on_follower_response_sent(follower, sent);
    }

    fn on_connection_closed(&self, connection: u32, cause: EventId) {
        self.share_partitions.on_connection_closed(connection, cause);
    }
}

/// Accepts connections for as long as the node runs.
pub async fn run_server<S: Service>(service: Rc<S>, listener: Listener) {
    loop {
        let connection = listener.accept().await;
        service.host().spawn("connection", serve(service.clone(), connection));
    }
}

/// The size limit of all requests except Produce. Records stay undecoded, but other data takes many times its size once
/// decoded, and again in the response.
const MAX_NON_PRODUCE_REQUEST_BYTES: usize = 8 << 20;

async fn serve<S: Service>(service: Rc<S>, mut connection: Connection) {
    // Between nodes, a close only makes the sender look for the active controller.
    if let Err(reason) = handle_requests(&*service, &mut connection).await
        && trace::broker_id(connection.peer).is_none()
    {
        let dropped = EventKind::ClientDropped { peer: connection.peer, reason: reason.into() };
        service.host().emit(connection.receiver.last_event(), dropped);
    }
    service.on_connection_closed(connection.id, connection.receiver.last_event());
}

/// Returns when the connection ends, or with the reason to close it.
async fn handle_requests(service: &impl Service, connection: &mut Connection) -> Result<(), String> {
    while let Ok(frame) = connection.receiver.next().await {
        let carries_records = kafka::describe_request(&frame.bytes).api == Some(Api::Produce.key());
        if frame.bytes.len() > MAX_NON_PRODUCE_REQUEST_BYTES && !carries_records {
            return Err(format!("a request exceeds {MAX_NON_PRODUCE_REQUEST_BYTES} bytes"));
        }
        let (header, request) = match decode_request(frame.bytes) {
            Ok(decoded) => decoded,
            Err(RequestError::UnsupportedVersion(header)) if header.api_key == Api::ApiVersions.key() => {
                let encoded = unsupported_api_versions(header.correlation_id);
                if connection.sender.send(frame.cause, encoded).await.is_err() {
                    break;
                }
                continue;
            }
            Err(error) => return Err(error.to_string()),
        };
        let follower = follower(&request);
        let client_id = header.client_id.as_deref().unwrap_or_default();
        let context = Context {
            version: header.api_version,
            cause: frame.cause,
            peer: connection.peer,
            connection: connection.id,
        };
        let (response, cause) = match service.handle(context, client_id, request).await {
            Handled::Respond(reply) => reply,
            Handled::NoResponse(wait) => {
                mute(service.host(), wait).await;
                continue;
            }
            Handled::Close if carries_records => return Err("a write with acks=0 failed".into()),
            Handled::Close => return Err(format!("this node does not serve {}", kafka::api_name(header.api_key))),
        };
        let (key, version, correlation) = (header.api_key, header.api_version, header.correlation_id);
        // A response that cannot be encoded at this version is a bug, but it should cost only the connection.
        let encoded = encode_response(key, version, correlation, &response).map_err(|error| error.to_string())?;
        if encoded.len() > kafka::MAXIMUM_FRAME + wire::PREFIX {
            return Err(format!("a response exceeds {} bytes", kafka::MAXIMUM_FRAME));
        }
        match connection.sender.send(cause, encoded).await {
            Ok(sent) => {
                if let Some(follower) = follower {
                    service.on_follower_response_sent(follower, sent);
                }
                mute(service.host(), throttle_time(&response)).await;
            }
            Err(_) => break,
        }
    }
    Ok(())
}

/// The response's `throttle_time_ms`.
fn throttle_time(response: &Response) -> Duration {
    let wait = match response {
        Response::Produce(response) => response.throttle_time_ms,
        Response::Fetch(response) => response.throttle_time_ms,
        _ => 0,
    };
    Duration::from_millis(u64::try_from(wait).unwrap_or(0))
}

/// Reads nothing from the connection for `wait`, to throttle clients that ignore the throttle time (KIP-219).
async fn mute(host: &Host, wait: Duration) {
    if !wait.is_zero() {
        host.sleep(wait).await;
    }
}

/// The follower's broker id, if the request is a follower's Fetch.
fn follower(request: &Request) -> Option<i32> {
    match request {
        Request::Fetch(fetch) => [fetch.replica_id.0, fetch.replica_state.replica_id.0].into_iter().find(|id| *id >= 0),
        _ => None,
    }
}
