//! Reads the steps on connections to servers, stubs, callers and other programs.

mod http;
mod http2;
mod mongodb;
mod mysql;
mod postgres;
mod redis;
mod requests;
mod smtp;
mod sql;
mod stores;
#[cfg(test)]
mod tests;
mod unknown;

use bytes::{Buf, Bytes, BytesMut};
use plan::{Plan, ServerPreset, StubPreset};

use self::postgres::Level;
use self::stores::Store;
use self::stores::clickhouse::native;
use self::unknown::Unknown;
use crate::labels::is_among;
use crate::{Refusal, Step, StepReader};

/// The size of an incomplete message from which its connection counts as unknown, in bytes.
const MAX_MESSAGE_BYTES: usize = 64 << 20;

/// The result of reading the start of a connection's unread bytes.
enum Parsed {
    /// This number of bytes was read. Never 0.
    Bytes(usize),
    /// The bytes are of another protocol, such as TLS.
    Unknown,
    /// The bytes begin a subscription, which is not decoded, and which stores nothing.
    Subscription,
}

/// One protocol on one connection. Each method reads one message and adds its steps, or returns `None` if it needs more bytes.
trait Protocol {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed>;

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed>;

    /// Whether the messages so far are only the first parts of a request that may be refused.
    fn is_within_request(&self) -> bool {
        false
    }

    /// The ways to refuse one of the whole requests that the latest write has completed, the usual one first.
    fn refusals(&self, _requests: &[u8]) -> Vec<Refusal> {
        Vec::new()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    ClickHouseNative,
    Http,
    Http2,
    MongoDb,
    MySql,
    /// With the server's default level of isolation.
    Postgres(Level),
    Redis,
    Smtp,
    Store(Store),
}

impl Kind {
    fn of_peer(plan: &Plan, peer: &str) -> Option<Kind> {
        if let Some(stub) = plan.stub(peer) {
            return Some(if matches!(stub.preset, Some(StubPreset::Smtp { .. })) { Kind::Smtp } else { Kind::Http });
        }
        let server = plan.server(peer)?;
        match server.preset? {
            ServerPreset::Postgres => {
                let isolation = server.settings.get("default_transaction_isolation");
                Some(Kind::Postgres(isolation.and_then(|name| Level::named_in(name)).unwrap_or_default()))
            }
            ServerPreset::OpenSearch => Some(Kind::Store(Store::OpenSearch)),
            ServerPreset::Elasticsearch => Some(Kind::Store(Store::Elasticsearch)),
            ServerPreset::ClickHouse => Some(Kind::Store(Store::ClickHouse)),
            ServerPreset::MySql => Some(Kind::MySql),
            ServerPreset::Redis => Some(Kind::Redis),
            ServerPreset::MongoDb => Some(Kind::MongoDb),
        }
    }

    /// Recognises the first write or arrival of a connection. Only HTTP is read on the server's side.
    fn of_first_bytes(bytes: &[u8], is_sent: bool, is_accepted: bool) -> Option<Kind> {
        match (is_sent, bytes) {
            _ if is_sent != is_accepted && http::is_request(bytes) => Some(Kind::Http),
            _ if is_sent != is_accepted && bytes.starts_with(http2::PREFACE) => Some(Kind::Http2),
            // A server may send its SETTINGS before the client's preface arrives.
            (_, [0, 0, _, 4, 0, 0, 0, 0, 0, ..]) if is_sent == is_accepted => Some(Kind::Http2),
            _ if is_accepted => None,
            (true, [b'*', b'1'..=b'9', ..]) => Some(Kind::Redis),
            (true, [0, 0, _, _, 0, 3, 0, _, ..] | [0, 0, 0, 8, 4, 0xd2, 0x16, _]) => {
                Some(Kind::Postgres(Level::default()))
            }
            // OP_QUERY or OP_MSG.
            (true, _) if matches!(bytes.get(8..16), Some([0, 0, 0, 0, 0xd4 | 0xdd, 7, 0, 0])) => Some(Kind::MongoDb),
            (false, [_, 0, 0, 0, 10, ..]) => Some(Kind::MySql),
            (false, [b'2', b'2', b'0', b' ' | b'-', ..]) => Some(Kind::Smtp),
            _ => None,
        }
    }

    fn protocol(self, peer: &str, is_accepted: bool) -> Box<dyn Protocol> {
        match self {
            Kind::ClickHouseNative => Box::new(native::Native::new(peer)),
            Kind::Http => Box::new(http::Http::new(peer, is_accepted)),
            Kind::Http2 => Box::new(http2::Http2::new(peer, is_accepted)),
            Kind::MongoDb => Box::new(mongodb::MongoDb::new(peer)),
            Kind::MySql => Box::new(mysql::MySql::new(peer)),
            Kind::Postgres(level) => Box::new(postgres::Postgres::new(peer, level)),
            Kind::Redis => Box::new(redis::Redis::new(peer)),
            Kind::Smtp => Box::new(smtp::Smtp::new(peer)),
            Kind::Store(store) => Box::new(stores::HttpStore::new(peer, store)),
        }
    }
}

/// Creates the reader of a connection with the service, server, stub or caller `peer`. `is_accepted` means that the peer opened it.
pub fn reader(plan: &Plan, peer: &str, is_accepted: bool) -> Box<dyn StepReader> {
    let reader = Reader::new(Kind::of_peer(plan, peer).filter(|_| !is_accepted), peer, is_accepted);
    let has_fault_at_data =
        plan.faults.iter().flat_map(|fault| &fault.step).any(|step| reader.unknown.has_step(&step.name));
    Box::new(Reader { has_fault_at_data, ..reader })
}

/// Gathers the bytes of a connection into messages.
struct Reader {
    /// The protocol of the peer's preset.
    of_preset: Option<Kind>,
    /// Whether the first bytes have yet to select the protocol.
    is_undecided: bool,
    /// Whether a fault names the steps of `unknown`, as scenarios may for HTTP/2 and for ClickHouse's native protocol.
    has_fault_at_data: bool,
    /// `None` leaves all bytes to `unknown`.
    protocol: Option<Box<dyn Protocol>>,
    unknown: Unknown,
    /// The unread bytes: the received, then the sent ones.
    unread: [BytesMut; 2],
    /// The whole requests that the latest write has completed, and then the start of the next one.
    requests: BytesMut,
    /// The length of those whole requests.
    whole_bytes: usize,
}

impl Reader {
    fn new(of_preset: Option<Kind>, peer: &str, is_accepted: bool) -> Reader {
        Reader {
            of_preset,
            is_undecided: true,
            has_fault_at_data: false,
            protocol: None,
            unknown: Unknown::new(peer, is_accepted),
            unread: Default::default(),
            requests: BytesMut::new(),
            whole_bytes: 0,
        }
    }

    fn select_protocol(&mut self, bytes: &[u8], is_sent: bool) {
        let Unknown { peer, is_accepted, .. } = &self.unknown;
        let kind = match self.of_preset {
            Some(Kind::Store(Store::ClickHouse)) if bytes[0] == native::HELLO => Some(Kind::ClickHouseNative),
            Some(kind) => Some(kind),
            None => Kind::of_first_bytes(bytes, is_sent, *is_accepted),
        };
        if !(self.has_fault_at_data && matches!(kind, Some(Kind::Http2 | Kind::ClickHouseNative))) {
            self.protocol = kind.map(|kind| kind.protocol(peer, *is_accepted));
        }
    }

    fn read(&mut self, bytes: &[u8], is_sent: bool) -> Vec<Step> {
        if bytes.is_empty() {
            return Vec::new();
        }
        if std::mem::take(&mut self.is_undecided) {
            self.select_protocol(bytes, is_sent);
        }
        let Some(protocol) = &mut self.protocol else { return vec![self.unknown.step(bytes, is_sent)] };
        if is_sent {
            self.requests.advance(std::mem::take(&mut self.whole_bytes));
            self.requests.extend_from_slice(bytes);
        }
        let (unread, mut steps) = (&mut self.unread[usize::from(is_sent)], Vec::new());
        unread.extend_from_slice(bytes);
        while !unread.is_empty() {
            match if is_sent { protocol.on_sent(unread, &mut steps) } else { protocol.on_received(unread, &mut steps) }
            {
                Some(Parsed::Bytes(length)) => unread.advance(length),
                None if unread.len() <= MAX_MESSAGE_BYTES => break,
                end @ (None | Some(Parsed::Unknown | Parsed::Subscription)) => {
                    self.unknown.is_subscription = matches!(end, Some(Parsed::Subscription));
                    steps.push(self.unknown.step(unread, is_sent));
                    (self.protocol, self.unread, self.requests, self.whole_bytes) = Default::default();
                    break;
                }
            }
            if is_sent && !protocol.is_within_request() {
                self.whole_bytes = self.requests.len() - unread.len();
            }
        }
        steps
    }
}

impl StepReader for Reader {
    fn on_sent(&mut self, bytes: &Bytes) -> Vec<Step> {
        let mut steps = self.read(bytes, true);
        if steps.iter().any(|step| step.is_refusable) {
            let refusals = self.refusals(&self.requests[..self.whole_bytes]);
            for step in steps.iter_mut().filter(|step| step.is_refusable) {
                step.is_refusable = !refusals.is_empty();
                step.second_code = refusals.get(1).map(|refusal| refusal.code);
            }
        }
        steps
    }

    fn on_received(&mut self, bytes: &Bytes) -> Vec<Step> {
        self.read(bytes, false)
    }

    fn unfinished_bytes(&self) -> usize {
        self.requests.len() - self.whole_bytes
    }

    fn refusals(&self, unsent: &[u8]) -> Vec<Refusal> {
        match &self.protocol {
            Some(protocol) if unsent.len() == self.whole_bytes => protocol.refusals(unsent),
            // The server has the first part of a request already.
            _ => Vec::new(),
        }
    }
}

/// The first line, with its line break.
fn first_line(bytes: &[u8]) -> Option<&[u8]> {
    bytes.iter().position(|byte| *byte == b'\n').map(|end| &bytes[..=end])
}

/// The position of the first occurrence of `part`.
fn find(bytes: &[u8], part: &[u8]) -> Option<usize> {
    bytes.windows(part.len()).position(|window| window == part)
}
