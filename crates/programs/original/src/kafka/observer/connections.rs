//! Matches the responses of one broker's process with the requests of its clients, and records them as events.

use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use harness::context::Observer;
use harness::context::RunContext;
use harness::topology::service_of;
use host::Host;
use trace::{EventId, EventKind, Name, Partition};
use wire::kafka::{Api, Request, decode_request, decode_response};

use super::monitor::Monitor;
use super::replicas::{Replicas, offset_count};
use super::responses::{self, Answer, READ_APIS};

/// A request without a response.
struct InFlight {
    api: Api,
    version: i16,
    /// `None` if the response is enough.
    request: Option<Request>,
    /// The log end offsets when a Produce request arrived. A batch below them was appended for an earlier request.
    log_ends: Vec<(Partition, i64)>,
}

pub struct ClientConnections {
    monitor: Rc<Monitor>,
    run: RunContext,
    host: Host,
    broker: i32,
    /// The client of each connection. Those of other brokers are left out.
    clients: BTreeMap<u32, Name>,
    /// By connection and correlation id.
    in_flight: BTreeMap<(u32, i32), InFlight>,
}

fn field<const N: usize>(frame: &[u8], position: usize) -> Option<[u8; N]> {
    frame.get(wire::PREFIX + position..)?.first_chunk().copied()
}

impl ClientConnections {
    pub fn new(monitor: Rc<Monitor>, run: &RunContext, host: &Host, broker: i32) -> ClientConnections {
        let (clients, in_flight) = Default::default();
        ClientConnections { monitor, run: run.clone(), host: host.clone(), broker, clients, in_flight }
    }

    fn read_request(&mut self, connection: u32, frame: &Bytes) -> Option<()> {
        self.clients.get(&connection)?;
        let api = Api::from_key(i16::from_be_bytes(field(frame, 0)?))?;
        let (version, correlation) = (i16::from_be_bytes(field(frame, 2)?), i32::from_be_bytes(field(frame, 4)?));
        let request = match api {
            Api::ApiVersions | Api::Fetch => None,
            api if READ_APIS.contains(&api) => Some(decode_request(frame.clone()).ok()?.1),
            _ => return None,
        };
        let log_ends = match &request {
            Some(Request::Produce(request)) if request.acks == 0 => return None,
            Some(Request::Produce(request)) => {
                let mut replicas = self.monitor.replicas(self.broker);
                responses::produced(request).filter_map(|(it, _)| Some((it, replicas.loaded(it)?.log.end))).collect()
            }
            _ => Vec::new(),
        };
        self.in_flight.insert((connection, correlation), InFlight { api, version, request, log_ends });
        Some(())
    }

    fn read_response(&mut self, connection: u32, frame: &Bytes) -> Option<Vec<EventKind>> {
        let in_flight = self.in_flight.remove(&(connection, i32::from_be_bytes(field(frame, 0)?)))?;
        let InFlight { api, version, request, log_ends } = Some(in_flight).filter(|it| it.api != Api::ApiVersions)?;
        let (client, (_, response)) =
            (self.clients[&connection], decode_response(api.key(), version, frame.clone()).ok()?);
        let topic_name = |id| self.monitor.observer.observed.borrow().topic_name(id);
        let mut events = Vec::new();
        for answer in responses::read(request.as_ref(), &response, client, topic_name) {
            match answer {
                Answer::Generation { group, generation, members } => {
                    events.extend(self.monitor.on_generation(self.broker, group, generation, members));
                }
                Answer::Staged(producer_id, commit) => self.monitor.stage(producer_id, commit),
                Answer::Event(kind) => events.push(kind),
                answer => {
                    _ = add_replica_events(
                        &mut self.monitor.replicas(self.broker),
                        answer,
                        client,
                        &log_ends,
                        &mut events,
                    )
                }
            }
        }
        Some(events)
    }
}

/// Adds the events of an answer about a replica. Returns `None` if that has not been reported yet.
fn add_replica_events(
    replicas: &mut Replicas,
    answer: Answer,
    client: Name,
    log_ends: &[(Partition, i64)],
    events: &mut Vec<EventKind>,
) -> Option<()> {
    match answer {
        Answer::Acked { partition, base_offset, batch, acks } => {
            let (replica, records) = (replicas.loaded(partition)?, offset_count(&batch));
            let leader_epoch = replica.role.filter(|role| role.is_leader() && base_offset >= 0)?.epoch();
            if batch.has_producer_id() && log_ends.iter().any(|(it, end)| *it == partition && base_offset < *end) {
                let (producer_id, producer_epoch, sequence) =
                    (batch.producer_id, batch.producer_epoch, batch.base_sequence);
                events.push(EventKind::Deduplicated { partition, base_offset, producer_id, producer_epoch, sequence });
            }
            if acks == -1 {
                events.extend(replica.on_high_watermark(partition, base_offset.saturating_add(records.into())));
            }
            events.push(EventKind::ProduceAcked { partition, base_offset, records, leader_epoch, acks });
        }
        Answer::Fetched { partition, high_watermark, batches } => {
            events.extend(replicas.loaded(partition)?.on_high_watermark(partition, high_watermark));
            events.extend(batches.iter().map(|batch| EventKind::Served {
                partition,
                base_offset: batch.base_offset,
                high_watermark,
                records: offset_count(batch),
                crc: batch.crc,
                leader_epoch: batch.partition_leader_epoch,
                client,
            }));
        }
        Answer::Listed { partition, asked, offset } => {
            let leader_epoch = replicas.loaded(partition)?.role?.epoch();
            events.push(EventKind::OffsetListed { partition, asked, offset, leader_epoch, client });
        }
        Answer::Generation { .. } | Answer::Staged(..) | Answer::Event(_) => {}
    }
    Some(())
}

impl Observer for ClientConnections {
    fn on_opened(&mut self, connection: u32, peer: Name, cause: EventId) -> EventId {
        if !self.monitor.is_cluster_node(peer) {
            self.clients.insert(connection, peer);
        }
        cause
    }

    /// A program's library would choose versions that are newer than the observers know.
    fn rewrite(&mut self, connection: u32, frame: &mut Bytes) {
        let in_flight = field(frame, 0).and_then(|id| self.in_flight.get(&(connection, i32::from_be_bytes(id))));
        if let Some(&InFlight { api: Api::ApiVersions, version, .. }) = in_flight
            && self.run.plan.program(service_of(self.clients[&connection])).is_some()
            && let Ok(limited) = responses::limit_versions(frame, version)
        {
            *frame = limited;
        }
    }

    fn on_sent(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId {
        let events = self.read_response(connection, frame).unwrap_or_default();
        let events = events.into_iter().map(|kind| (self.host.name(), kind)).collect();
        self.monitor.emit(&self.run, &self.host, cause, events)
    }

    fn on_received(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId {
        self.read_request(connection, frame);
        cause
    }

    fn on_closed(&mut self, connection: u32, cause: EventId) -> EventId {
        self.clients.remove(&connection);
        self.in_flight.retain(|(of, _), _| *of != connection);
        cause
    }
}
