//! Encodes and decodes ZooKeeper's records: the session handshake, headers, stat, access control lists and watch
//! events.

use bytes::Bytes;

use super::primitives::{Decoder, Encoder, JuteError};

/// Begins or resumes a session. The first frame on a connection.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ConnectRequest {
    /// Always 0.
    pub protocol_version: i32,
    /// The last zxid the client has seen; a server that is behind must refuse.
    pub last_zxid_seen: i64,
    /// The requested session timeout, in ms.
    pub timeout: i32,
    /// The session to resume, or 0.
    pub session_id: i64,
    /// The password of the session to resume.
    pub password: Bytes,
    /// Whether the client accepts a read-only server. `None` if an old client omitted the byte.
    pub read_only: Option<bool>,
}

/// The response to [`ConnectRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ConnectResponse {
    /// Always 0.
    pub protocol_version: i32,
    /// The negotiated session timeout, in ms; 0 if the session has expired.
    pub timeout: i32,
    /// The session id; 0 if the session has expired.
    pub session_id: i64,
    /// The password needed to resume the session.
    pub password: Bytes,
    /// Whether the server is read-only. `None` omits the byte, for clients that omitted theirs.
    pub read_only: Option<bool>,
}

/// The header of every request after the handshake.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct RequestHeader {
    /// The client's request counter, or a reserved xid.
    pub xid: i32,
    /// The operation's code.
    pub operation: i32,
}

/// The header of every reply after the handshake.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ReplyHeader {
    /// The request's xid, or a reserved xid.
    pub xid: i32,
    /// The last zxid the server had applied.
    pub zxid: i64,
    /// An error code, or 0.
    pub error: i32,
}

/// A znode's metadata.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Stat {
    /// Zxid of the znode's creation.
    pub czxid: i64,
    /// Zxid of the last data change.
    pub mzxid: i64,
    /// Creation time, in ms since 1970.
    pub ctime: i64,
    /// Time of the last data change, in ms since 1970.
    pub mtime: i64,
    /// Number of data changes.
    pub version: i32,
    /// Number of changes to the list of children.
    pub cversion: i32,
    /// Number of changes to the access control list.
    pub aversion: i32,
    /// The session that owns an ephemeral znode, or 0.
    pub ephemeral_owner: i64,
    /// Length of the data in bytes.
    pub data_length: i32,
    /// Number of direct children.
    pub num_children: i32,
    /// Zxid of the last change to the list of children.
    pub pzxid: i64,
}

/// The identity that an access control entry applies to.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Id {
    /// Authentication scheme: `world`, `auth`, `digest`, `ip`.
    pub scheme: String,
    /// The identity, in the scheme's format.
    pub id: String,
}

/// One access control entry.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Acl {
    /// Bits of [`super::permission`].
    pub permissions: i32,
    /// The identity that has the permissions.
    pub id: Id,
}

/// A watch has fired, or the session's state has changed.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct WatcherEvent {
    /// Code of a [`super::EventType`].
    pub event_type: i32,
    /// Code of a [`super::KeeperState`].
    pub state: i32,
    /// The znode's path; empty for a change of state.
    pub path: String,
}

impl ConnectRequest {
    /// Encodes the request as a frame.
    pub fn encode(&self) -> Bytes {
        let mut encoder = Encoder::frame();
        encoder.int(self.protocol_version);
        encoder.long(self.last_zxid_seen);
        encoder.int(self.timeout);
        encoder.long(self.session_id);
        encoder.buffer(Some(&self.password));
        put_read_only(&mut encoder, self.read_only);
        encoder.finish()
    }

    /// Decodes the request from a frame.
    ///
    /// # Errors
    /// If the bytes are not a connect request.
    pub fn decode(frame: Bytes) -> Result<Self, JuteError> {
        let mut decoder = Decoder::from_frame(frame)?;
        Ok(Self {
            protocol_version: decoder.int()?,
            last_zxid_seen: decoder.long()?,
            timeout: decoder.int()?,
            session_id: decoder.long()?,
            password: decoder.buffer()?.unwrap_or_default(),
            read_only: get_read_only(&mut decoder)?,
        })
    }
}

impl ConnectResponse {
    /// Encodes the response as a frame.
    pub fn encode(&self) -> Bytes {
        let mut encoder = Encoder::frame();
        encoder.int(self.protocol_version);
        encoder.int(self.timeout);
        encoder.long(self.session_id);
        encoder.buffer(Some(&self.password));
        put_read_only(&mut encoder, self.read_only);
        encoder.finish()
    }

    /// Decodes the response from a frame.
    ///
    /// # Errors
    /// If the bytes are not a connect response.
    pub fn decode(frame: Bytes) -> Result<Self, JuteError> {
        let mut decoder = Decoder::from_frame(frame)?;
        Ok(Self {
            protocol_version: decoder.int()?,
            timeout: decoder.int()?,
            session_id: decoder.long()?,
            password: decoder.buffer()?.unwrap_or_default(),
            read_only: get_read_only(&mut decoder)?,
        })
    }
}

fn put_read_only(encoder: &mut Encoder, read_only: Option<bool>) {
    if let Some(read_only) = read_only {
        encoder.bool(read_only);
    }
}

fn get_read_only(decoder: &mut Decoder) -> Result<Option<bool>, JuteError> {
    if decoder.remaining() == 0 { Ok(None) } else { decoder.bool().map(Some) }
}

impl RequestHeader {
    /// Encodes the header.
    pub fn put(&self, encoder: &mut Encoder) {
        encoder.int(self.xid);
        encoder.int(self.operation);
    }

    /// Decodes a request header.
    pub fn get(decoder: &mut Decoder) -> Result<Self, JuteError> {
        Ok(Self { xid: decoder.int()?, operation: decoder.int()? })
    }
}

impl ReplyHeader {
    /// Encodes the header.
    pub fn put(&self, encoder: &mut Encoder) {
        encoder.int(self.xid);
        encoder.long(self.zxid);
        encoder.int(self.error);
    }

    /// Decodes a reply header.
    pub fn get(decoder: &mut Decoder) -> Result<Self, JuteError> {
        Ok(Self { xid: decoder.int()?, zxid: decoder.long()?, error: decoder.int()? })
    }
}

impl Stat {
    /// Encodes the stat in 68 bytes.
    pub fn put(&self, encoder: &mut Encoder) {
        encoder.long(self.czxid);
        encoder.long(self.mzxid);
        encoder.long(self.ctime);
        encoder.long(self.mtime);
        encoder.int(self.version);
        encoder.int(self.cversion);
        encoder.int(self.aversion);
        encoder.long(self.ephemeral_owner);
        encoder.int(self.data_length);
        encoder.int(self.num_children);
        encoder.long(self.pzxid);
    }

    /// Decodes a stat.
    pub fn get(decoder: &mut Decoder) -> Result<Self, JuteError> {
        Ok(Self {
            czxid: decoder.long()?,
            mzxid: decoder.long()?,
            ctime: decoder.long()?,
            mtime: decoder.long()?,
            version: decoder.int()?,
            cversion: decoder.int()?,
            aversion: decoder.int()?,
            ephemeral_owner: decoder.long()?,
            data_length: decoder.int()?,
            num_children: decoder.int()?,
            pzxid: decoder.long()?,
        })
    }
}

impl Acl {
    /// Grants all permissions to everyone: ZooKeeper's `OPEN_ACL_UNSAFE`, which Kafka uses without security.
    pub fn open() -> Vec<Self> {
        let id = Id { scheme: "world".to_owned(), id: "anyone".to_owned() };
        vec![Self { permissions: super::permission::ALL, id }]
    }

    /// Encodes the entry.
    pub fn put(&self, encoder: &mut Encoder) {
        encoder.int(self.permissions);
        encoder.ustring(&self.id.scheme);
        encoder.ustring(&self.id.id);
    }

    /// Decodes one access control entry.
    pub fn get(decoder: &mut Decoder) -> Result<Self, JuteError> {
        let permissions = decoder.int()?;
        // kazoo sends the empty id of the `auth` scheme as null.
        let text = |decoder: &mut Decoder| decoder.nullable_ustring().map(Option::unwrap_or_default);
        let id = Id { scheme: text(decoder)?, id: text(decoder)? };
        Ok(Self { permissions, id })
    }
}

impl WatcherEvent {
    /// Encodes the event, without a reply header.
    pub fn put(&self, encoder: &mut Encoder) {
        encoder.int(self.event_type);
        encoder.int(self.state);
        encoder.ustring(&self.path);
    }

    /// Decodes the event that follows a reply header.
    pub fn get(decoder: &mut Decoder) -> Result<Self, JuteError> {
        Ok(Self { event_type: decoder.int()?, state: decoder.int()?, path: decoder.ustring()? })
    }
}
