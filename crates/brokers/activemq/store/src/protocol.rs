//! The frames between a broker and the store: a 32-bit length, a tag, and fields.
//!
//! A client has at most one request in flight, and every request can be repeated without a further effect.

use std::time::Duration;

use bytes::Bytes;
use host::{Framing, Label};
use trace::{Name, Protocol};

use crate::codec::{Reader, Writer};

/// The maximum number of bytes in one read or write.
pub const CHUNK: usize = 512 << 10;
/// The time between the store's `Renew` frames. The client's kernel acknowledges them even if its process is frozen.
pub const RENEW_INTERVAL: Duration = Duration::from_secs(3);

/// The names of the frames in traces, by tag.
const LABELS: [&str; 16] = [
    "Renew", "Acquire", "Reclaim", "List", "Read", "Write", "Truncate", "Rename", "Delete", "Granted", "Denied",
    "Done", "Failed", "Write", "Read", "Write",
];

#[derive(Clone, PartialEq, Debug)]
pub enum Request {
    /// Tests the connection, and has no response.
    Renew,
    Acquire {
        node: String,
    },
    /// Moves the lock to a new connection.
    Reclaim {
        node: String,
        epoch: u64,
    },
    File {
        operation: Operation,
        needs_lock: bool,
    },
}

#[derive(Clone, PartialEq, Debug)]
pub enum Operation {
    List,
    Read {
        file: String,
        position: u64,
    },
    Write {
        file: String,
        position: u64,
        data: Bytes,
        syncs: bool,
    },
    Truncate {
        file: String,
        length: u64,
    },
    Rename {
        from: String,
        to: String,
    },
    Delete {
        file: String,
    },
    /// Stands for a read or a write of files that are not on the store's simulated disk.
    Ping {
        is_write: bool,
    },
}

#[derive(Clone, PartialEq, Debug)]
pub enum Response {
    /// Tests the connection, and belongs to no request.
    Renew,
    Granted {
        epoch: u64,
    },
    /// The client does not hold the lock.
    Denied,
    /// The bytes of a read, the lines of a listing, or nothing.
    Done(Bytes),
    Failed {
        is_full: bool,
        reason: String,
    },
}

/// The framing of connections to the store.
pub fn store_framing() -> Framing {
    Framing {
        protocol: Protocol::Store,
        maximum: CHUNK + 1024,
        length: |buffered| Ok(buffered.first_chunk().map(|length| 4 + u32::from_be_bytes(*length) as usize)),
        describe: |frame, _| {
            let label = frame.get(4).and_then(|tag| LABELS.get(usize::from(*tag)));
            Label { api: label.map(|label| Name::new(label)), correlation: 0 }
        },
    }
}

fn finish_frame(writer: &mut Writer) -> Bytes {
    let length = u32::try_from(writer.0.len()).expect("a frame holds at most one chunk");
    [&length.to_be_bytes()[..], &writer.0].concat().into()
}

impl Request {
    pub fn encode(&self) -> Bytes {
        let out = &mut Writer::default();
        finish_frame(match self {
            Request::Renew => out.u8(0),
            Request::Acquire { node } => out.u8(1).bytes(node),
            Request::Reclaim { node, epoch } => out.u8(2).bytes(node).u64(*epoch),
            Request::File { operation, needs_lock } => operation.encode(out).u8((*needs_lock).into()),
        })
    }

    pub fn decode(frame: &[u8]) -> Option<Request> {
        let input = &mut Reader(frame.get(4..)?);
        Some(match input.u8()? {
            0 => Request::Renew,
            1 => Request::Acquire { node: input.text()? },
            2 => Request::Reclaim { node: input.text()?, epoch: input.u64()? },
            tag => Request::File { operation: Operation::decode(tag, input)?, needs_lock: input.u8()? != 0 },
        })
    }
}

impl Operation {
    fn encode<'a>(&self, out: &'a mut Writer) -> &'a mut Writer {
        match self {
            Operation::List => out.u8(3),
            Operation::Read { file, position } => out.u8(4).bytes(file).u64(*position),
            Operation::Write { file, position, data, syncs } => {
                out.u8(if *syncs { 5 } else { 13 }).bytes(file).u64(*position).bytes(data)
            }
            Operation::Truncate { file, length } => out.u8(6).bytes(file).u64(*length),
            Operation::Rename { from, to } => out.u8(7).bytes(from).bytes(to),
            Operation::Delete { file } => out.u8(8).bytes(file),
            Operation::Ping { is_write } => out.u8(14 + u8::from(*is_write)),
        }
    }

    fn decode(tag: u8, input: &mut Reader) -> Option<Operation> {
        Some(match tag {
            3 => Operation::List,
            4 => Operation::Read { file: input.text()?, position: input.u64()? },
            5 | 13 => {
                Operation::Write { file: input.text()?, position: input.u64()?, data: input.bytes()?, syncs: tag == 5 }
            }
            6 => Operation::Truncate { file: input.text()?, length: input.u64()? },
            7 => Operation::Rename { from: input.text()?, to: input.text()? },
            8 => Operation::Delete { file: input.text()? },
            14 | 15 => Operation::Ping { is_write: tag == 15 },
            _ => return None,
        })
    }
}

impl Response {
    pub fn failed(error: &std::io::Error) -> Response {
        Response::Failed { is_full: error.kind() == std::io::ErrorKind::StorageFull, reason: error.to_string() }
    }

    pub fn encode(&self) -> Bytes {
        let out = &mut Writer::default();
        finish_frame(match self {
            Response::Renew => out.u8(0),
            Response::Granted { epoch } => out.u8(9).u64(*epoch),
            Response::Denied => out.u8(10),
            Response::Done(data) => out.u8(11).bytes(data),
            Response::Failed { is_full, reason } => out.u8(12).u8((*is_full).into()).bytes(reason),
        })
    }

    pub fn decode(frame: &[u8]) -> Option<Response> {
        let input = &mut Reader(frame.get(4..)?);
        Some(match input.u8()? {
            0 => Response::Renew,
            9 => Response::Granted { epoch: input.u64()? },
            10 => Response::Denied,
            11 => Response::Done(input.bytes()?),
            12 => Response::Failed { is_full: input.u8()? != 0, reason: input.text()? },
            _ => return None,
        })
    }
}
