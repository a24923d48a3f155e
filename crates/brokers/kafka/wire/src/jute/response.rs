//! Encodes and decodes the replies and watch events of ZooKeeper servers.

use bytes::Bytes;

use super::code::{OpCode, xid};
use super::error::ErrorCode;
use super::multi::{self, OperationResult};
use super::primitives::{Decoder, Encoder, JuteError};
use super::record::{Acl, ReplyHeader, Stat, WatcherEvent};

/// The body of a reply whose header has no error. A failed multi also has a body, with the errors in its results.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(missing_docs, reason = "the field names are ZooKeeper's")]
pub enum Response {
    /// The result of a single write or check. Never [`OperationResult::Error`], because the header carries that error.
    Write(OperationResult),
    /// The znode exists.
    Exists { stat: Stat },
    /// A znode's data.
    GetData { data: Option<Bytes>, stat: Stat },
    /// A znode's access control list.
    GetAcl { acl: Vec<Acl>, stat: Stat },
    /// The access control list was written.
    SetAcl { stat: Stat },
    /// Names of children, without their parent's path.
    GetChildren { children: Vec<String> },
    /// Names of children, and the parent's stat.
    GetChildren2 { children: Vec<String>, stat: Stat },
    /// The server has caught up with the leader.
    Sync { path: String },
    /// Results, one for each operation.
    Multi(Vec<OperationResult>),
    /// The watch was added. The body is the error code 0.
    AddWatch,
    /// A reply without a body: ping, auth, setWatches, checkWatches, removeWatches, closeSession.
    Empty,
}

/// A reply frame, decoded as far as possible without knowing the request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reply {
    /// An unsolicited watch event.
    Event {
        /// The zxid in the header. ZooKeeper sends -1.
        zxid: i64,
        /// The change and the path that triggered the watch.
        event: WatcherEvent,
    },
    /// The reply to the request with the header's xid.
    Answer {
        /// The xid, zxid and error code.
        header: ReplyHeader,
        /// The undecoded body. Pass it to [`Response::get`] with the request's operation.
        body: Bytes,
    },
}

impl Response {
    /// Appends the body, without a header.
    pub fn put(&self, encoder: &mut Encoder) {
        match self {
            Self::Write(result) => result.put(encoder),
            Self::Sync { path } => encoder.ustring(path),
            Self::Exists { stat } | Self::SetAcl { stat } => stat.put(encoder),
            Self::GetData { data, stat } => {
                encoder.buffer(data.as_deref());
                stat.put(encoder);
            }
            Self::GetAcl { acl, stat } => {
                encoder.vector(acl, |encoder, acl| acl.put(encoder));
                stat.put(encoder);
            }
            Self::GetChildren { children } => encoder.vector(children, |encoder, child| encoder.ustring(child)),
            Self::GetChildren2 { children, stat } => {
                encoder.vector(children, |encoder, child| encoder.ustring(child));
                stat.put(encoder);
            }
            Self::Multi(results) => multi::put_results(encoder, results),
            Self::AddWatch => encoder.int(ErrorCode::Ok.code()),
            Self::Empty => {}
        }
    }

    /// Decodes the body of a reply to `operation`. Call it only if the header has no error.
    ///
    /// # Errors
    /// If the body is malformed. Trailing bytes are ignored.
    pub fn get(operation: OpCode, body: Bytes) -> Result<Self, JuteError> {
        let mut decoder = Decoder::new(body);
        let decoder = &mut decoder;
        Ok(match operation {
            OpCode::Create | OpCode::Create2 | OpCode::Delete | OpCode::SetData | OpCode::Check => {
                Self::Write(OperationResult::get(operation.code(), decoder)?)
            }
            OpCode::Exists => Self::Exists { stat: Stat::get(decoder)? },
            OpCode::GetData => Self::GetData { data: decoder.buffer()?, stat: Stat::get(decoder)? },
            OpCode::GetAcl => Self::GetAcl { acl: decoder.vector(Acl::get)?, stat: Stat::get(decoder)? },
            OpCode::SetAcl => Self::SetAcl { stat: Stat::get(decoder)? },
            OpCode::GetChildren => Self::GetChildren { children: decoder.vector(Decoder::ustring)? },
            OpCode::GetChildren2 => {
                Self::GetChildren2 { children: decoder.vector(Decoder::ustring)?, stat: Stat::get(decoder)? }
            }
            OpCode::Sync => Self::Sync { path: decoder.ustring()? },
            OpCode::Multi => Self::Multi(multi::get_results(decoder)?),
            OpCode::AddWatch => {
                decoder.int()?;
                Self::AddWatch
            }
            OpCode::Ping
            | OpCode::Auth
            | OpCode::SetWatches
            | OpCode::SetWatches2
            | OpCode::CheckWatches
            | OpCode::RemoveWatches
            | OpCode::CloseSession => Self::Empty,
            OpCode::Notification | OpCode::CreateSession | OpCode::Error => {
                return Err(JuteError("the operation has no reply"));
            }
        })
    }
}

/// Encodes a successful reply as a frame. `zxid` is the last one that the server has applied.
pub fn encode_reply(xid: i32, zxid: i64, response: &Response) -> Bytes {
    let mut encoder = Encoder::frame();
    ReplyHeader { xid, zxid, error: ErrorCode::Ok.code() }.put(&mut encoder);
    response.put(&mut encoder);
    encoder.finish()
}

/// Encodes an error reply as a frame, which has only a header.
pub fn encode_error(xid: i32, zxid: i64, error: ErrorCode) -> Bytes {
    let mut encoder = Encoder::frame();
    ReplyHeader { xid, zxid, error: error.code() }.put(&mut encoder);
    encoder.finish()
}

/// Encodes a watch event as a frame.
pub fn encode_event(event: &WatcherEvent) -> Bytes {
    let mut encoder = Encoder::frame();
    ReplyHeader { xid: xid::NOTIFICATION, zxid: -1, error: 0 }.put(&mut encoder);
    event.put(&mut encoder);
    encoder.finish()
}

/// Decodes a reply frame. The first frame of a connection is a [`super::ConnectResponse`] instead.
///
/// # Errors
/// If there is no header, or an event is malformed: close the connection.
pub fn decode_reply(frame: Bytes) -> Result<Reply, JuteError> {
    let mut decoder = Decoder::from_frame(frame)?;
    let header = ReplyHeader::get(&mut decoder)?;
    if header.xid == xid::NOTIFICATION {
        return Ok(Reply::Event { zxid: header.zxid, event: WatcherEvent::get(&mut decoder)? });
    }
    Ok(Reply::Answer { header, body: decoder.into_rest() })
}
