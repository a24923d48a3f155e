//! Sends requests to another broker or a controller, one at a time over one connection.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use host::{Address, Connection, Host, Lost};
use trace::{EventId, EventKind};
use wire::kafka::{Api, Request, RequestHeader, Response, StrBytes, decode_response, encode_request};

use crate::framing::{api_name, kafka_framing};

/// The default of a broker's `socket.connection.setup.timeout.ms`.
const CONNECTION_SETUP_TIMEOUT: Duration = Duration::from_secs(10);

/// A received response.
#[derive(Debug)]
pub struct RpcResponse {
    pub response: Response,
    /// The event of the frame that carried the response.
    pub cause: EventId,
}

/// A request got no response, and its connection is closed.
#[derive(Clone, Copy, Debug)]
pub struct RpcError {
    /// The timeout event, or else the event of the sent request, or else the request's own cause.
    pub cause: EventId,
}

/// A client for one peer. Connects on demand.
pub struct Rpc {
    host: Host,
    client_id: StrBytes,
    peer: Address,
    connection: Option<Connection>,
    correlation: i32,
}

impl Rpc {
    pub fn new(host: Host, client_id: String, peer: Address) -> Rpc {
        Rpc { host, client_id: StrBytes::from_string(client_id), peer, connection: None, correlation: 0 }
    }

    /// Sends a request and waits up to `timeout` for its response, including the time to connect.
    ///
    /// # Errors
    /// If the connection fails or breaks, or the response is late or malformed. The peer may still have acted on the
    /// request.
    pub async fn call(
        &mut self,
        cause: EventId,
        request: &Request,
        timeout: Duration,
    ) -> Result<RpcResponse, RpcError> {
        self.call_at_version(cause, request, request.api().range().default_version(), timeout).await
    }

    /// Like [`Rpc::call`], at the given API version. A forwarded request must keep the version that its client
    /// understands.
    ///
    /// # Errors
    /// As [`Rpc::call`].
    pub async fn call_at_version(
        &mut self,
        cause: EventId,
        request: &Request,
        version: i16,
        timeout: Duration,
    ) -> Result<RpcResponse, RpcError> {
        let connection = self.connection.take();
        self.correlation = self.correlation.wrapping_add(1) & i32::MAX;
        let correlation = self.correlation;
        let mut sent = None;
        let result = {
            let exchange = pin!(exchange(self, connection, (correlation, version), cause, request, &mut sent));
            self.host.timeout(timeout, exchange).await
        };
        match result {
            Ok(Ok((connection, received))) => {
                self.connection = Some(connection);
                Ok(received)
            }
            Ok(Err(())) => Err(RpcError { cause: sent.unwrap_or(cause) }),
            Err(_elapsed) => {
                let timed_out = EventKind::RequestTimedOut {
                    peer: self.peer.host,
                    api: api_name(request.api().key()),
                    correlation,
                };
                Err(RpcError { cause: self.host.emit(sent.unwrap_or(cause), timed_out) })
            }
        }
    }
}

/// Sends one request and reads its response. Returns the connection only if it can be reused.
async fn exchange(
    rpc: &Rpc,
    mut connection: Option<Connection>,
    (correlation, version): (i32, i16),
    cause: EventId,
    request: &Request,
    sent: &mut Option<EventId>,
) -> Result<(Connection, RpcResponse), ()> {
    // Kafka's `NetworkClient` notices the close of an idle connection before its next request.
    if let Some(idle) = &mut connection
        && has_ended(idle).await
    {
        connection = None;
    }
    let mut connection = match connection {
        Some(connection) => connection,
        None => {
            let connecting = rpc.host.connect(rpc.peer, kafka_framing(), cause);
            rpc.host.timeout(CONNECTION_SETUP_TIMEOUT, connecting).await.map_err(|_| ())?.map_err(|_| ())?
        }
    };
    let api = request.api();
    let lost = error_mark(api).and_then(|mark| rpc.host.buggify_loss(mark, cause));
    if lost == Some(Lost::Request) {
        return Err(());
    }
    let header = RequestHeader::new(api, version, correlation, Some(rpc.client_id.clone()));
    let frame = encode_request(&header, request).expect("our own requests can be encoded at their version");
    *sent = Some(connection.sender.send_slices(cause, frame).await.map_err(|_| ())?);
    loop {
        let frame = connection.receiver.next_slices().await.map_err(|_| ())?;
        let (response_correlation, response) = decode_response(api.key(), version, frame.bytes).map_err(|_| ())?;
        if response_correlation == correlation {
            return if lost.is_some() {
                Err(())
            } else {
                Ok((connection, RpcResponse { response, cause: frame.cause }))
            };
        }
    }
}

/// Whether a connection without a pending request has ended. Does not wait.
async fn has_ended(connection: &mut Connection) -> bool {
    let mut next = pin!(connection.receiver.next());
    poll_fn(|context| Poll::Ready(next.as_mut().poll(context).is_ready())).await
}

/// The buggify mark that breaks the connection during a request. Fetches and heartbeats have none: any link fault hits
/// them, and losing a quarter of them would make a healthy node look slow.
fn error_mark(api: Api) -> Option<&'static str> {
    Some(match api {
        Api::Fetch | Api::FetchSnapshot | Api::BrokerHeartbeat => return None,
        Api::LeaderAndIsr | Api::UpdateMetadata | Api::StopReplica => "errors/request-from-controller",
        Api::Vote | Api::BeginQuorumEpoch | Api::EndQuorumEpoch => "errors/request-to-voter",
        Api::WriteTxnMarkers | Api::OffsetForLeaderEpoch | Api::ListOffsets => "errors/request-to-leader",
        Api::AddPartitionsToTxn
        | Api::InitializeShareGroupState
        | Api::ReadShareGroupState
        | Api::ReadShareGroupStateSummary
        | Api::WriteShareGroupState
        | Api::DeleteShareGroupState => "errors/request-to-coordinator",
        _ => "errors/request-to-controller",
    })
}
