//! Reads HTTP/2 without TLS (RFC 9113), and so gRPC, on the client's and on the server's side.
//!
//! A request is a step when its stream ends. In gRPC each message of the client is one, since a stream may never end.

use std::collections::BTreeMap;

use loona_hpack::Decoder;

use super::http::{request_step, response_step};
use super::requests::remember;
use super::{Parsed, Protocol};
use crate::labels::{append, printable};
use crate::{Item, Role, Step, StepName, Stream};

/// The first bytes of a client.
pub const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const HEADER_BYTES: usize = 9;
/// The flag of compression and the length that precede a message of gRPC.
const MESSAGE_PREFIX_BYTES: usize = 5;
/// The limit for a header block and for the table of HPACK, in bytes.
const MAX_HEADER_BYTES: usize = 1 << 20;

// The types of frame.
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const PUSH_PROMISE: u8 = 5;
const CONTINUATION: u8 = 9;
// The flags.
const END_STREAM: u8 = 0x1;
const END_HEADERS: u8 = 0x4;
const PADDED: u8 = 0x8;
const PRIORITY: u8 = 0x20;

type Headers = BTreeMap<String, String>;

/// The header compression of one direction.
struct HeaderReader {
    decoder: Decoder<'static>,
    /// The fragments of a block so far.
    block: Vec<u8>,
    /// Whether the first frame of that block has END_STREAM.
    ends_stream: bool,
}

impl HeaderReader {
    fn new() -> HeaderReader {
        let mut decoder = Decoder::new();
        decoder.set_max_allowed_table_size(MAX_HEADER_BYTES);
        HeaderReader { decoder, block: Vec::new(), ends_stream: false }
    }

    /// Decodes the block, and returns the headers that name a step or its result.
    fn take(&mut self) -> Option<Headers> {
        let mut headers = Headers::new();
        let decoded = self.decoder.decode_with_cb(&std::mem::take(&mut self.block), |name, value| {
            if let b":method" | b":path" | b":status" | b"content-type" | b"grpc-status" = &*name {
                headers.insert(String::from_utf8_lossy(&name).into(), String::from_utf8_lossy(&value).into());
            }
        });
        decoded.ok().map(|()| headers)
    }
}

/// A stream whose response is incomplete.
struct Exchange {
    request: Step,
    is_grpc: bool,
    /// The beginning of the current message or body.
    content: Vec<u8>,
    /// The number of bytes of the current message of gRPC so far.
    length: usize,
}

impl Exchange {
    fn take_step(&mut self, stream: u32) -> Step {
        self.length = 0;
        let item = Item::new(Stream::Connection(0), stream.into(), &[&std::mem::take(&mut self.content)]);
        self.request.clone().with_item(item)
    }

    /// The length of the current message with its prefix, or of the prefix while that is incomplete.
    fn message_length(&self) -> usize {
        let length = self.content.get(1..).and_then(<[u8]>::first_chunk).map_or(0, |it| u32::from_be_bytes(*it));
        MESSAGE_PREFIX_BYTES + length as usize
    }

    fn on_data(&mut self, stream: u32, mut data: &[u8], ends_stream: bool, steps: &mut Vec<Step>) {
        if !self.is_grpc {
            append(&mut self.content, data);
            return steps.extend(ends_stream.then(|| self.take_step(stream)));
        }
        while !data.is_empty() {
            let (part, rest) = data.split_at(data.len().min(self.message_length() - self.length));
            append(&mut self.content, part);
            (self.length, data) = (self.length + part.len(), rest);
            steps.extend((self.length == self.message_length()).then(|| self.take_step(stream)));
        }
    }
}

pub struct Http2 {
    peer: String,
    is_accepted: bool,
    has_preface: bool,
    /// The server's, then the client's.
    headers: [HeaderReader; 2],
    /// By the stream's id.
    exchanges: BTreeMap<u32, Exchange>,
}

impl Http2 {
    pub fn new(peer: &str, is_accepted: bool) -> Http2 {
        let headers = [HeaderReader::new(), HeaderReader::new()];
        Http2 { peer: peer.to_owned(), is_accepted, has_preface: false, headers, exchanges: BTreeMap::new() }
    }

    fn read(&mut self, bytes: &[u8], is_of_client: bool, steps: &mut Vec<Step>) -> Option<Parsed> {
        if is_of_client && !self.has_preface {
            if !PREFACE.starts_with(&bytes[..bytes.len().min(PREFACE.len())]) {
                return Some(Parsed::Unknown);
            }
            self.has_preface = bytes.len() >= PREFACE.len();
            return self.has_preface.then_some(Parsed::Bytes(PREFACE.len()));
        }
        let [a, b, c, kind, flags, stream @ ..] = *bytes.first_chunk::<HEADER_BYTES>()?;
        let end = HEADER_BYTES + u32::from_be_bytes([0, a, b, c]) as usize;
        let (stream, payload) = (u32::from_be_bytes(stream) & !(1 << 31), bytes.get(HEADER_BYTES..end)?);
        let result = self.on_frame((kind, flags, stream), payload, is_of_client, steps);
        Some(result.map_or(Parsed::Unknown, |()| Parsed::Bytes(end)))
    }

    /// Returns `None` if the later frames cannot be read.
    fn on_frame(
        &mut self,
        (kind, flags, stream): (u8, u8, u32),
        mut payload: &[u8],
        is_of_client: bool,
        steps: &mut Vec<Step>,
    ) -> Option<()> {
        if matches!(kind, DATA | HEADERS) && flags & PADDED != 0 {
            let (padding, rest) = payload.split_first()?;
            payload = &rest[..rest.len().checked_sub(usize::from(*padding))?];
        }
        let reader = &mut self.headers[usize::from(is_of_client)];
        match kind {
            DATA if is_of_client => self.on_request_data(stream, payload, flags & END_STREAM != 0, steps),
            HEADERS => {
                reader.block = payload.get(if flags & PRIORITY != 0 { 5 } else { 0 }..)?.to_vec();
                reader.ends_stream = flags & END_STREAM != 0;
            }
            CONTINUATION if reader.block.len() < MAX_HEADER_BYTES => reader.block.extend(payload),
            CONTINUATION | PUSH_PROMISE => return None,
            RST_STREAM if is_of_client => _ = self.exchanges.remove(&stream),
            RST_STREAM => steps.extend(self.finish(stream, false, "stream reset".into())),
            _ => {}
        }
        if matches!(kind, HEADERS | CONTINUATION) && flags & END_HEADERS != 0 {
            let reader = &mut self.headers[usize::from(is_of_client)];
            let (headers, ends_stream) = (reader.take()?, reader.ends_stream);
            if is_of_client {
                self.on_request_headers(stream, &headers);
                self.on_request_data(stream, &[], ends_stream, steps);
            } else {
                steps.extend(self.on_response_headers(stream, &headers));
            }
        }
        Some(())
    }

    fn on_request_headers(&mut self, stream: u32, headers: &Headers) {
        let Some((method, path)) = headers.get(":method").zip(headers.get(":path")) else { return };
        let is_grpc = headers.get("content-type").is_some_and(|it| it.starts_with("application/grpc"));
        let (request, content) = if is_grpc {
            // The package is left out of `/shop.v1.Orders/Place`.
            let method = printable(path.trim_start_matches('/').rsplit('.').next().unwrap_or_default());
            let name = StepName::new(&method);
            let request = if self.is_accepted {
                Step::new(name.with_source(&self.peer), Role::Input)
            } else {
                Step::new(name.with_destination(&self.peer), Role::Write)
            };
            (request, Vec::new())
        } else {
            (request_step(method, path, &self.peer, self.is_accepted), format!("{path}\n").into())
        };
        remember(&mut self.exchanges, stream, Exchange { request, is_grpc, content, length: 0 });
    }

    fn on_request_data(&mut self, stream: u32, data: &[u8], ends_stream: bool, steps: &mut Vec<Step>) {
        self.exchanges.get_mut(&stream).into_iter().for_each(|it| it.on_data(stream, data, ends_stream, steps));
    }

    fn on_response_headers(&mut self, stream: u32, headers: &Headers) -> Option<Step> {
        if let Some(status) = headers.get("grpc-status") {
            return self.finish(stream, status == "0", format!("gRPC status {}", printable(status)));
        }
        let status: u16 = headers.get(":status")?.parse().ok()?;
        let is_final = status > 200 || status == 200 && !self.exchanges.get(&stream)?.is_grpc;
        is_final.then(|| self.finish(stream, status < 400, format!("status {status}")))?
    }

    fn finish(&mut self, stream: u32, is_success: bool, detail: String) -> Option<Step> {
        let response = Step { detail, ..self.exchanges.remove(&stream)?.take_step(stream).response() };
        Some(response_step(response, is_success, &self.peer, self.is_accepted))
    }
}

impl Protocol for Http2 {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        self.read(bytes, !self.is_accepted, steps)
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        self.read(bytes, self.is_accepted, steps)
    }
}
