//! The socket server: one task a connection. A connection's requests are handled one after the other, as in Kafka,
//! which mutes a channel until its request is answered; so a producer's batches stay in order.

use std::rc::Rc;
use std::time::Duration;

use host::{Connection, Host, Listener};
use trace::EventId;
use wire::kafka::{
    self, Api, Request, RequestError, Response, decode_request, encode_response, unsupported_api_versions,
};

use crate::apis::{self, Handled, Services};
use crate::request::Context;

/// What connections are served by: a broker, or a controller.
pub trait Service: 'static {
    /// The node.
    fn host(&self) -> &Host;

    /// Handles a request of the client that calls itself `client_id`.
    fn handle(&self, context: Context, client_id: &str, request: Request) -> impl Future<Output = Handled>;

    /// A follower that fetched was sent its answer.
    fn answered(&self, _follower: i32, _sent: EventId) {}
}

impl Service for Services {
    fn host(&self) -> &Host {
        &self.partitions.local.host
    }

    fn handle(&self, context: Context, client_id: &str, request: Request) -> impl Future<Output = Handled> {
        apis::handle(self, context, client_id, request)
    }

    fn answered(&self, follower: i32, sent: EventId) {
        self.partitions.follower_answered(follower, sent);
    }
}

/// Accepts connections for as long as the node runs.
pub async fn run_server<S: Service>(service: Rc<S>, listener: Listener) {
    loop {
        let connection = listener.accept().await;
        service.host().spawn("connection", serve(service.clone(), connection));
    }
}

/// The largest request but for Produce. Records stay bytes, while everything else takes many times its size once it is decoded, and
/// its answer again.
const LARGEST_DECODED: usize = 8 << 20;

async fn serve<S: Service>(service: Rc<S>, mut connection: Connection) {
    while let Ok(frame) = connection.receiver.next().await {
        let carries_records = kafka::describe_request(&frame.bytes).api == Some(Api::Produce.key());
        if frame.bytes.len() > LARGEST_DECODED && !carries_records {
            return;
        }
        let (header, request) = match decode_request(frame.bytes) {
            Ok(decoded) => decoded,
            Err(RequestError::UnsupportedVersion(header)) if header.api_key == Api::ApiVersions.key() => {
                let answer = unsupported_api_versions(header.correlation_id);
                if connection.sender.send(frame.cause, answer).await.is_err() {
                    return;
                }
                continue;
            }
            Err(_) => return,
        };
        let follower = follower(&request);
        let client_id = header.client_id.as_deref().unwrap_or_default();
        let context = Context { version: header.api_version, cause: frame.cause, peer: connection.peer };
        let (response, cause) = match service.handle(context, client_id, request).await {
            Handled::Answer(reply) => reply,
            Handled::Silence(wait) => {
                hold_back(service.host(), wait).await;
                continue;
            }
            Handled::Close => return,
        };
        let (key, version, correlation) = (header.api_key, header.api_version, header.correlation_id);
        // A response that its version cannot carry is a bug, but no reason to end a broker.
        let Ok(answer) = encode_response(key, version, correlation, &response) else { return };
        if answer.len() > kafka::MAXIMUM_FRAME + wire::PREFIX {
            return; // Whoever asks for so much at once cannot be answered.
        }
        match connection.sender.send(cause, answer).await {
            Ok(sent) => {
                if let Some(follower) = follower {
                    service.answered(follower, sent);
                }
                hold_back(service.host(), throttled(&response)).await;
            }
            Err(_) => return,
        }
    }
}

/// How long a client that has exceeded its quota is asked to wait.
fn throttled(response: &Response) -> Duration {
    let wait = match response {
        Response::Produce(response) => response.throttle_time_ms,
        Response::Fetch(response) => response.throttle_time_ms,
        _ => 0,
    };
    Duration::from_millis(u64::try_from(wait).unwrap_or(0))
}

/// Clients that do not wait by themselves wait here (KIP-219).
async fn hold_back(host: &Host, wait: Duration) {
    if !wait.is_zero() {
        host.sleep(wait).await;
    }
}

/// The follower that fetches, if it is one.
fn follower(request: &Request) -> Option<i32> {
    match request {
        Request::Fetch(fetch) => [fetch.replica_id.0, fetch.replica_state.replica_id.0].into_iter().find(|id| *id >= 0),
        _ => None,
    }
}
