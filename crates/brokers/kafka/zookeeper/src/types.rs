//! Types shared by the whole crate: zxids, operations and their results, and error codes.

use std::fmt;

use bytes::Bytes;
use thiserror::Error;

/// A transaction id, which defines the total order: the epoch of the proposing leader (high 32 bits) and a counter.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Zxid(pub u64);

impl Zxid {
    /// The zxid before the first transaction.
    pub const ZERO: Zxid = Zxid(0);

    /// The `counter`-th transaction of `epoch`.
    pub fn new(epoch: u32, counter: u32) -> Zxid {
        Zxid(u64::from(epoch) << 32 | u64::from(counter))
    }

    /// The epoch of the leader that proposed the transaction.
    pub fn epoch(self) -> u32 {
        (self.0 >> 32) as u32
    }

    /// The transaction's number within its epoch, from 1.
    pub fn counter(self) -> u32 {
        self.0 as u32
    }
}

impl fmt::Debug for Zxid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.epoch(), self.counter())
    }
}

impl fmt::Display for Zxid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// The lifetime and naming of a new znode.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CreateMode {
    /// The znode exists until it is deleted.
    Persistent,
    /// The znode is deleted when its session ends.
    Ephemeral,
    /// Persistent, with the parent's counter appended to the name.
    PersistentSequential,
    /// Ephemeral, with the parent's counter appended to the name.
    EphemeralSequential,
}

impl CreateMode {
    /// Whether the znode is deleted when its session ends.
    pub fn is_ephemeral(self) -> bool {
        matches!(self, CreateMode::Ephemeral | CreateMode::EphemeralSequential)
    }

    /// Whether a number is appended to the name.
    pub fn is_sequential(self) -> bool {
        matches!(self, CreateMode::PersistentSequential | CreateMode::EphemeralSequential)
    }

    /// The `flags` value of a create request.
    pub fn flag(self) -> i32 {
        i32::from(self.is_ephemeral()) | i32::from(self.is_sequential()) << 1
    }

    /// Parses the `flags` value of a create request. Container and TTL znodes (4 and up) are not supported.
    pub fn from_flag(flag: i32) -> Option<CreateMode> {
        match flag {
            0 => Some(CreateMode::Persistent),
            1 => Some(CreateMode::Ephemeral),
            2 => Some(CreateMode::PersistentSequential),
            3 => Some(CreateMode::EphemeralSequential),
            _ => None,
        }
    }
}

/// A write operation of a [`crate::Client`], alone or in a multi. New znodes get the open ACL.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Op {
    /// Creates a znode.
    Create {
        /// The znode's path. A sequential mode appends a counter.
        path: String,
        /// The initial data.
        data: Bytes,
        /// Whether the znode is ephemeral or sequential.
        mode: CreateMode,
    },
    /// Deletes a znode that has no children.
    Delete {
        /// The znode to delete.
        path: String,
        /// The expected version, or -1 for any.
        version: i32,
    },
    /// Replaces a znode's data.
    SetData {
        /// The znode to update.
        path: String,
        /// The new data.
        data: Bytes,
        /// The expected version, or -1 for any.
        version: i32,
    },
    /// Checks a znode's version without changing it, as a condition in a multi.
    Check {
        /// The znode to check.
        path: String,
        /// The expected version, or -1 for any.
        version: i32,
    },
}

/// The result of creating a znode.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Created {
    /// The actual path, including the counter of a sequential znode.
    pub path: String,
    /// The zxid of the transaction that created the znode.
    pub czxid: u64,
}

/// The result of a successful [`Op`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum OpResult {
    /// The znode was created.
    Created(Created),
    /// The znode was deleted.
    Deleted,
    /// The znode's data was replaced. Holds the new stat.
    Set(Stat),
    /// The version check passed.
    Checked,
}

/// A znode's metadata. Times are milliseconds on the leader's wall clock.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Stat {
    /// The zxid of the transaction that created the znode.
    pub czxid: u64,
    /// The zxid of the last transaction that set the data.
    pub mzxid: u64,
    /// The creation time.
    pub ctime: i64,
    /// The time at which the data was last set.
    pub mtime: i64,
    /// The number of changes to the data.
    pub version: i32,
    /// The number of changes to the list of children.
    pub cversion: i32,
    /// The number of changes to the ACL.
    pub aversion: i32,
    /// The owning session of an ephemeral znode, or 0.
    pub ephemeral_owner: u64,
    /// The length of the data in bytes.
    pub data_length: i32,
    /// The number of direct children.
    pub num_children: i32,
    /// The zxid of the last transaction that created or deleted a child.
    pub pzxid: u64,
}

impl From<wire::jute::Stat> for Stat {
    fn from(stat: wire::jute::Stat) -> Stat {
        Stat {
            czxid: stat.czxid as u64,
            mzxid: stat.mzxid as u64,
            ctime: stat.ctime,
            mtime: stat.mtime,
            version: stat.version,
            cversion: stat.cversion,
            aversion: stat.aversion,
            ephemeral_owner: stat.ephemeral_owner as u64,
            data_length: stat.data_length,
            num_children: stat.num_children,
            pzxid: stat.pzxid as u64,
        }
    }
}

impl From<Stat> for wire::jute::Stat {
    fn from(stat: Stat) -> wire::jute::Stat {
        wire::jute::Stat {
            czxid: stat.czxid as i64,
            mzxid: stat.mzxid as i64,
            ctime: stat.ctime,
            mtime: stat.mtime,
            version: stat.version,
            cversion: stat.cversion,
            aversion: stat.aversion,
            ephemeral_owner: stat.ephemeral_owner as i64,
            data_length: stat.data_length,
            num_children: stat.num_children,
            pzxid: stat.pzxid as i64,
        }
    }
}

/// The type of a watch event.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum WatchKind {
    /// The znode was created.
    Created,
    /// The znode was deleted.
    Deleted,
    /// The znode's data was set.
    DataChanged,
    /// A child was created or deleted.
    ChildrenChanged,
}

/// An error code of the client protocol (ZooKeeper's `KeeperException.Code`).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum ErrorCode {
    /// Another operation of the same multi failed.
    #[error("another operation of the multi failed")]
    RuntimeInconsistency,
    /// The request could not be decoded.
    #[error("the request could not be decoded")]
    Marshalling,
    /// This server does not support the operation.
    #[error("not implemented")]
    Unimplemented,
    /// A path, a create mode or a watch type is invalid.
    #[error("bad arguments")]
    BadArguments,
    /// No such znode, or its parent is missing.
    #[error("no such znode")]
    NoNode,
    /// The znode's ACL does not permit the operation.
    #[error("not permitted")]
    NoAuth,
    /// The znode's version is not the expected one.
    #[error("the znode has another version")]
    BadVersion,
    /// The parent is ephemeral, and so cannot have children.
    #[error("ephemeral znodes have no children")]
    NoChildrenForEphemerals,
    /// A znode with that path already exists.
    #[error("the znode exists")]
    NodeExists,
    /// The znode to delete has children.
    #[error("the znode has children")]
    NotEmpty,
    /// The session has expired or was closed.
    #[error("the session expired")]
    SessionExpired,
    /// An ACL is empty, or has an identity that this server cannot authenticate.
    #[error("the ACL is invalid")]
    InvalidAcl,
    /// The authentication scheme is not supported.
    #[error("authentication failed")]
    AuthFailed,
    /// There is no such watch.
    #[error("no such watch")]
    NoWatcher,
    /// The session is attached to another member now.
    #[error("the session moved to another member")]
    SessionMoved,
    /// Any other error code.
    #[error("error {0}")]
    Other(i32),
}

impl ErrorCode {
    const KNOWN: [ErrorCode; 15] = [
        ErrorCode::RuntimeInconsistency,
        ErrorCode::Marshalling,
        ErrorCode::Unimplemented,
        ErrorCode::BadArguments,
        ErrorCode::NoNode,
        ErrorCode::NoAuth,
        ErrorCode::BadVersion,
        ErrorCode::NoChildrenForEphemerals,
        ErrorCode::NodeExists,
        ErrorCode::NotEmpty,
        ErrorCode::SessionExpired,
        ErrorCode::InvalidAcl,
        ErrorCode::AuthFailed,
        ErrorCode::NoWatcher,
        ErrorCode::SessionMoved,
    ];

    /// The numeric code on the wire.
    pub fn code(self) -> i32 {
        match self {
            ErrorCode::RuntimeInconsistency => -2,
            ErrorCode::Marshalling => -5,
            ErrorCode::Unimplemented => -6,
            ErrorCode::BadArguments => -8,
            ErrorCode::NoNode => -101,
            ErrorCode::NoAuth => -102,
            ErrorCode::BadVersion => -103,
            ErrorCode::NoChildrenForEphemerals => -108,
            ErrorCode::NodeExists => -110,
            ErrorCode::NotEmpty => -111,
            ErrorCode::SessionExpired => -112,
            ErrorCode::InvalidAcl => -114,
            ErrorCode::AuthFailed => -115,
            ErrorCode::NoWatcher => -121,
            ErrorCode::SessionMoved => -118,
            ErrorCode::Other(code) => code,
        }
    }

    /// Converts a numeric code. Unknown codes become [`ErrorCode::Other`].
    pub fn from_code(code: i32) -> ErrorCode {
        Self::KNOWN.into_iter().find(|known| known.code() == code).unwrap_or(ErrorCode::Other(code))
    }
}

/// FNV-1a, a hash that is stable across versions and machines.
pub(crate) fn fnv(seed: u64, bytes: &[u8]) -> u64 {
    strings::fnv::hash64_from(seed ^ strings::fnv::OFFSET_BASIS, bytes.iter().copied())
}

/// The password that a client needs to resume a session. As in ZooKeeper, members derive it from the id instead of
/// storing it.
pub(crate) fn password(session: u64) -> [u8; 16] {
    let half = |salt: u64| fnv(salt ^ 0xb3a5_c4d1_0f6e_9287, &session.to_be_bytes()).to_be_bytes();
    let mut password = [0; 16];
    password[..8].copy_from_slice(&half(1));
    password[8..].copy_from_slice(&half(2));
    password
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zxid_orders_by_epoch_then_counter() {
        assert!(Zxid::new(2, 1) > Zxid::new(1, u32::MAX));
        assert_eq!((Zxid::new(7, 9).epoch(), Zxid::new(7, 9).counter()), (7, 9));
    }

    #[test]
    fn error_codes_and_create_modes_round_trip() {
        for error in ErrorCode::KNOWN {
            assert_eq!(ErrorCode::from_code(error.code()), error);
        }
        for flag in 0..4 {
            assert_eq!(CreateMode::from_flag(flag).expect("known").flag(), flag);
        }
    }
}
