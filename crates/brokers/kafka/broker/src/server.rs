//! The socket server, with one task per connection. A connection's requests are handled one at a time, which keeps a
//! producer's batches in order. Kafka also mutes a channel until it has sent the response.

use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use bytes::{Buf, Bytes};
use host::{Connection, Host, Listener, is_external};
use trace::{EventId, EventKind, Name};
use wire::kafka::{self, Api, Request, RequestError, Response, decode_request, encode_response};

use crate::apis::{self, Handled, Services};
use crate::idle_timer::IdleTimer;
use crate::local::LocalNode;
use crate::request::Context;
use crate::sasl::authenticator::{Authenticator, MAX_LOGIN_FRAME, Step};
use crate::sasl::credentials::Credentials;

/// The request handler behind a listener: a broker or a controller.
pub trait Service: 'static {
    fn local(&self) -> &LocalNode;

    fn host(&self) -> &Host {
        &self.local().host
    }

    fn handle(&self, context: Context, client_id: &str, request: Request) -> impl Future<Output = Handled>;

    /// The credentials with which clients log in; `None` for a listener without SASL.
    fn credentials(&self) -> Option<&Credentials> {
        None
    }

    /// The reason to refuse a version that can be decoded, as the end of a sentence.
    fn version_refusal(&self, _api: Api, _version: i16) -> Option<&'static str> {
        None
    }

    /// Called after a Fetch response was sent to a follower.
    fn on_follower_response_sent(&self, _follower: i32, _sent: EventId) {}

    /// Called after a connection has ended.
    fn on_connection_closed(&self, _connection: u32, _cause: EventId) {}
}

impl Service for Services {
    fn local(&self) -> &LocalNode {
        &self.partitions.local
    }

    fn handle(&self, context: Context, client_id: &str, request: Request) -> impl Future<Output = Handled> {
        apis::handle(self, context, client_id, request)
    }

    fn credentials(&self) -> Option<&Credentials> {
        Some(&self.credentials)
    }

    fn version_refusal(&self, api: Api, version: i16) -> Option<&'static str> {
        Services::version_refusal(self, api, version)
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

/// The default of `connection.failed.authentication.delay.ms`, which slows down a client that retries.
const FAILED_LOGIN_DELAY: Duration = Duration::from_millis(100);

/// The remedy for a request that is not served.
const USE_THE_ORIGINAL: &str = "if Kafka serves it, use `odradek run --original`";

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
    let credentials = service.credentials();
    let mut authenticator = credentials.filter(|it| it.users.must_log_in(connection.peer)).map(Authenticator::new);
    let mut user = None;
    connection.receiver.set_maximum(authenticator.as_ref().map(|_| MAX_LOGIN_FRAME));
    let mut idle = IdleTimer::new(service.host(), service.local().settings.connections_max_idle());
    loop {
        let Some(Ok(frame)) = idle.watch(pin!(connection.receiver.next_slices())).await else { break };
        match authenticator.as_mut().map(|it| it.on_frame(&frame.bytes.clone().join())) {
            None | Some(Step::ServeApiVersions) => {}
            Some(Step::Continue(response)) => {
                send_during_login(connection, frame.cause, response).await;
                continue;
            }
            Some(Step::Authenticated(response, name)) => {
                (authenticator, user) = (None, Some(name));
                connection.receiver.set_maximum(None);
                send_during_login(connection, frame.cause, response).await;
                continue;
            }
            Some(Step::Refused(response, reason)) => {
                Box::pin(refuse_login(service.host(), connection, frame.cause, response, reason)).await;
                break;
            }
        }
        if kafka::is_raw_token(frame.bytes.chunk()) {
            let remedy = "if it uses SASL, add a user with [[user]] or `serve --user`";
            return Err(format!("the client sent no request header; {remedy}"));
        }
        let carries_records = kafka::describe_request(frame.bytes.chunk()).api == Some(Api::Produce.key());
        if frame.bytes.remaining() > MAX_NON_PRODUCE_REQUEST_BYTES && !carries_records {
            return Err(format!("a request exceeds {MAX_NON_PRODUCE_REQUEST_BYTES} bytes"));
        }
        let (header, request) = match decode_request(frame.bytes) {
            Ok(decoded) => decoded,
            Err(RequestError::UnsupportedVersion(header)) if header.api_key == Api::ApiVersions.key() => {
                let encoded = wire::kafka::unsupported_api_versions(header.correlation_id);
                if connection.sender.send(frame.cause, encoded).await.is_err() {
                    break;
                }
                continue;
            }
            Err(error) => return Err(describe_error(&error)),
        };
        if let Some(reason) = service.version_refusal(request.api(), header.api_version) {
            return Err(format!("{} version {} {reason}", request.api().name(), header.api_version));
        }
        let follower = follower(&request);
        let client_id = header.client_id.as_deref().unwrap_or_default();
        let context = Context {
            version: header.api_version,
            cause: frame.cause,
            peer: connection.peer,
            connection: connection.id,
            user,
        };
        let mut handling = pin!(service.handle(context, client_id, request));
        let Some(handled) = idle.watch(handling.as_mut()).await else {
            // Kafka also closes a connection whose request waits. The request still takes effect.
            connection.sender.close();
            handling.await;
            break;
        };
        let (response, cause) = match handled {
            Handled::Respond(reply) => reply,
            Handled::NoResponse(wait) => {
                mute(service.host(), wait).await;
                continue;
            }
            Handled::Close if carries_records => return Err("a write with acks=0 failed".into()),
            Handled::Close => return Err(describe_unserved(header.api_key, connection.peer)),
        };
        let (key, version, correlation) = (header.api_key, header.api_version, header.correlation_id);
        // A response that cannot be encoded at this version is a bug, but it should cost only the connection.
        let encoded = encode_response(key, version, correlation, &response).map_err(|error| error.to_string())?;
        if encoded.remaining() > kafka::MAXIMUM_FRAME + wire::PREFIX {
            return Err(format!("a response exceeds {} bytes", kafka::MAXIMUM_FRAME));
        }
        match connection.sender.send_slices(cause, encoded).await {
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

/// After a failure, the next read ends the connection.
async fn send_during_login(connection: &Connection, cause: EventId, response: Bytes) {
    let _ = connection.sender.send(cause, response).await;
}

async fn refuse_login(host: &Host, connection: &Connection, cause: EventId, response: Option<Bytes>, reason: String) {
    let (peer, reason) = (connection.peer, reason.into());
    let kind = match response {
        Some(_) => EventKind::RequestRefused { peer, reason },
        None => EventKind::ClientDropped { peer, reason },
    };
    let cause = host.emit(cause, kind);
    host.sleep(FAILED_LOGIN_DELAY).await;
    if let Some(response) = response {
        send_during_login(connection, cause, response).await;
    }
}

fn describe_error(error: &RequestError) -> String {
    match error {
        RequestError::UnknownApi(header) => {
            let (key, name) = (header.api_key, kafka::api_name(header.api_key));
            format!("the request {name} (API key {key}) is not served; {USE_THE_ORIGINAL}")
        }
        RequestError::UnsupportedVersion(_) => format!("{error}; {USE_THE_ORIGINAL}"),
        RequestError::Unparseable { .. } => error.to_string(),
    }
}

/// The built-in clients send only requests that some node serves, so they need no remedy.
fn describe_unserved(api_key: i16, peer: Name) -> String {
    let reason = format!("this node does not serve {}", kafka::api_name(api_key));
    if is_external(peer) { format!("{reason}; {USE_THE_ORIGINAL}") } else { reason }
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
