//! Direct calls between services without a broker, as a baseline to compare Kafka with. The caller learns the result at
//! once, but depends on the callee being available.
//!
//! A request is one frame: its length, a correlation id, the record's number, the hash of its key and the caller's
//! name. The response is its length and the correlation id. The callee responds after it has processed the record.

use std::cell::RefCell;
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use client::key_hash;
use host::{Address, BadFrame, Connection, Framing, Host, Label};
use plan::{Plan, Producer};
use sorted::Map;
use trace::{CloseReason, EventId, EventKind, Name, Partition, Protocol, RecordText, Text};

use super::SharedState;

/// The port on which a service accepts calls.
const PORT: u16 = 8080;
const LENGTH_PREFIX_BYTES: usize = 4;
const MAX_FRAME_BYTES: usize = 1 << 10;

fn framing() -> Framing {
    Framing { protocol: Protocol::Other, maximum: MAX_FRAME_BYTES, length, describe }
}

fn length(buffered: &[u8]) -> Result<Option<usize>, BadFrame> {
    let Some(prefix) = buffered.first_chunk::<LENGTH_PREFIX_BYTES>() else { return Ok(None) };
    Ok(Some(LENGTH_PREFIX_BYTES + u32::from_be_bytes(*prefix) as usize))
}

fn describe(frame: &[u8], request: bool) -> Label {
    let correlation = frame[LENGTH_PREFIX_BYTES..].first_chunk().map_or(0, |bytes| i32::from_be_bytes(*bytes));
    Label { api: request.then(|| Name::new("Call")), correlation }
}

fn framed(body: &[u8]) -> Bytes {
    let mut frame = BytesMut::with_capacity(LENGTH_PREFIX_BYTES + body.len());
    frame.put_u32(body.len() as u32);
    frame.put_slice(body);
    frame.freeze()
}

/// The request of a direct call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Call {
    correlation: i32,
    sequence: u64,
    key: u32,
    caller: Name,
}

impl Call {
    fn encode(self) -> Bytes {
        let mut body = BytesMut::new();
        body.put_i32(self.correlation);
        body.put_u64(self.sequence);
        body.put_u32(self.key);
        body.put_slice(self.caller.as_str().as_bytes());
        framed(&body)
    }

    fn decode(frame: &[u8]) -> Option<Call> {
        let mut body = frame.get(LENGTH_PREFIX_BYTES..)?;
        let correlation = body.try_get_i32().ok()?;
        let sequence = body.try_get_u64().ok()?;
        let key = body.try_get_u32().ok()?;
        Some(Call { correlation, sequence, key, caller: Name::new(std::str::from_utf8(body).ok()?) })
    }
}

/// The service that `producer` calls, and its number of nodes.
fn callee<'a>(plan: &'a Plan, producer: &'a Producer) -> Option<(&'a str, u32)> {
    let name = producer.direct.as_deref()?;
    let consumer = plan.consumers.iter().find(|consumer| consumer.name == name)?;
    Some((name, consumer.count))
}

/// Idle connections kept for reuse, as in an HTTP client.
#[derive(Default)]
pub struct ConnectionPool(RefCell<Map<Address, Vec<Connection>>>);

impl ConnectionPool {
    /// Sends a call, reusing an idle connection if one is still open.
    async fn send(
        &self,
        host: &Host,
        address: Address,
        call: Call,
        cause: EventId,
    ) -> Result<(Connection, EventId), &'static str> {
        loop {
            let pooled = self.0.borrow_mut().get_mut(&address).and_then(Vec::pop);
            let Some(mut connection) = pooled else { break };
            // An idle connection becomes readable only when it is closed.
            if host.timeout(Duration::ZERO, connection.receiver.next()).await.is_ok() {
                continue;
            }
            if let Ok(request_event) = connection.sender.send(cause, call.encode()).await {
                return Ok((connection, request_event));
            }
        }
        let connection = host.connect(address, framing(), cause).await.map_err(|_| "NO_CONNECTION")?;
        let request_event = connection.sender.send(cause, call.encode()).await.map_err(|_| "CONNECTION_LOST")?;
        Ok((connection, request_event))
    }
}

/// Makes the call for record `n` and reports its result. There is only one attempt, because retries would need
/// somewhere to store the record.
pub async fn call(host: Host, plan: &Plan, producer: &Producer, (index, n): (u32, u64), pool: &ConnectionPool) {
    let (service, nodes) = callee(plan, producer).expect("the callee was validated with the scenario");
    let rendered = producer.render(plan.warmup_seed(), index, n);
    let key = key_hash(rendered.key.as_bytes());
    let partition = Partition::new(service, (key % nodes) as i32);
    let text = host.wants_text().then(|| {
        let (key, value, timestamp) = (rendered.key.clone(), rendered.value.clone(), host.wall());
        Box::new(RecordText { key, value, timestamp })
    });
    let sent = host.emit(EventId::ROOT, EventKind::RecordSent { partition, sequence: n, key, text: Text(text) });
    let timeout = Duration::from(producer.config.duration("request.timeout.ms"));
    let call = Call { correlation: n as i32 & i32::MAX, sequence: n, key, caller: host.name() };
    let mut request_event = None;
    let result = host.timeout(timeout, exchange(&host, partition, call, sent, &mut request_event, pool)).await;
    let outcome = match result {
        Ok(Ok(response)) => {
            host.emit(response, EventKind::RecordAcked { partition, offset: -1, sequence: n });
            return;
        }
        Ok(Err(error)) => error,
        Err(_elapsed) => "request.timeout.ms",
    };
    let error = Name::new(outcome);
    match request_event {
        // The callee may have processed the record before it stopped responding.
        Some(request_event) => host.emit(request_event, EventKind::RecordUnknown { partition, sequence: n, error }),
        None => host.emit(sent, EventKind::RecordFailed { partition, sequence: n, error }),
    };
}

async fn exchange(
    host: &Host,
    partition: Partition,
    call: Call,
    cause: EventId,
    request_event: &mut Option<EventId>,
    pool: &ConnectionPool,
) -> Result<EventId, &'static str> {
    let address = Address::new(&format!("{}-{}", partition.topic, partition.index), PORT);
    let (mut connection, sent) = pool.send(host, address, call, cause).await?;
    *request_event = Some(sent);
    let response = connection.receiver.next().await.map_err(|_| "CONNECTION_LOST")?.cause;
    pool.0.borrow_mut().entry(address).or_default().push(connection);
    Ok(response)
}

/// Starts the consumer's server, if some producer calls it.
pub fn serve_if_called(host: &Host, plan: &Plan, consumer: &plan::Consumer, state: &SharedState) {
    if plan.producers.iter().any(|producer| producer.direct.as_ref() == Some(&consumer.name)) {
        host.spawn("calls", serve(host.clone(), consumer.name.clone(), consumer.process.into(), state.clone()));
    }
}

/// Accepts calls from any number of callers, and spends `process` on each.
async fn serve(host: Host, consumer: String, process: Duration, state: SharedState) {
    let Ok(listener) = host.listen(PORT, framing()).await else { return };
    loop {
        let connection = listener.accept().await;
        let (node, consumer, state) = (host.clone(), consumer.clone(), state.clone());
        host.spawn("call", async move {
            // An error means that the caller has disconnected and needs no response.
            let _ = handle_connection(&node, &consumer, process, &state, connection).await;
        });
    }
}

async fn handle_connection(
    host: &Host,
    consumer: &str,
    process: Duration,
    state: &SharedState,
    mut connection: Connection,
) -> Result<(), CloseReason> {
    loop {
        let frame = connection.receiver.next().await?;
        let Some(Call { correlation, sequence, key, caller }) = Call::decode(&frame.bytes) else { return Ok(()) };
        let index = trace::NodeName::of(host.name()).index().unwrap_or(0) as i32;
        let partition = Partition::new(consumer, index);
        let offset = state.take_number(host) as i64;
        let (producer, leader_epoch) = (caller, 0);
        let polled = EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch, key };
        let polled = host.emit(frame.cause, polled);
        state.simulate_processing(host, process).await;
        let processed = host.emit(polled, EventKind::RecordProcessed { partition, offset, sequence, producer, key });
        connection.sender.send(processed, framed(&correlation.to_be_bytes())).await?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn call_round_trips_and_truncated_frames_are_rejected() {
        let call = Call { correlation: 7, sequence: 1 << 40, key: 9, caller: Name::new("order-service-0") };
        let frame = call.encode();
        assert_eq!(length(&frame), Ok(Some(frame.len())));
        assert_eq!(Call::decode(&frame), Some(call));
        assert_eq!((0..16).find_map(|end| Call::decode(&frame[..end])), None);
        assert_eq!(describe(&frame, true), Label { api: Some(Name::new("Call")), correlation: 7 });
    }
}
