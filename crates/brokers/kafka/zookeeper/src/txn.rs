//! Transactions and their encoding. Zab proposes, logs and delivers them in one total order.

use bytes::Bytes;

use crate::acl::{AccessControl, Credentials};
use crate::codec::{Decoder, Encoder, MALFORMED, Malformed};
use crate::types::{CreateMode, ErrorCode};

/// Identifies the request behind a transaction, so that the member that received it can reply to the client on
/// delivery.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Origin {
    /// The member the client is connected to.
    pub member: u32,
    /// The request's id, local to that member.
    pub tag: u64,
}

/// A transaction's body. The zxid is stored and sent separately.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Txn {
    /// The leader's wall clock time at proposal, in milliseconds.
    pub time: i64,
    /// The id of the session that the transaction belongs to.
    pub session: u64,
    /// The request that is waiting for this transaction.
    pub origin: Origin,
    /// The change to apply.
    pub action: Action,
}

/// One operation on the tree, alone or in a multi. The version -1 matches any version.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Operation {
    /// Creates a znode.
    Create {
        /// The znode's path. A sequential mode appends a counter.
        path: String,
        /// The initial data, which may be null.
        data: Option<Bytes>,
        /// The new znode's ACL.
        acl: AccessControl,
        /// Whether the znode is ephemeral or sequential.
        mode: CreateMode,
    },
    /// Deletes a znode that has no children.
    Delete {
        /// The znode to delete.
        path: String,
        /// The expected data version.
        version: i32,
    },
    /// Replaces a znode's data.
    SetData {
        /// The znode to update.
        path: String,
        /// The new data.
        data: Option<Bytes>,
        /// The expected data version.
        version: i32,
    },
    /// Checks a znode's version without changing it, as a condition in a multi.
    Check {
        /// The znode to check.
        path: String,
        /// The expected data version.
        version: i32,
    },
    /// Replaces a znode's access control list; never part of a multi.
    SetAcl {
        /// The znode to update.
        path: String,
        /// The new ACL.
        acl: AccessControl,
        /// The expected ACL version (`aversion`).
        version: i32,
    },
    /// Always fails. Replaces an operation of a multi that the receiving member rejected.
    Refused(ErrorCode),
}

/// The change that a transaction makes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Action {
    /// A single operation, with the client's credentials.
    One(Operation, Credentials),
    /// Operations that are applied atomically, with the client's credentials.
    Multi(Vec<Operation>, Credentials),
    /// Opens the session.
    CreateSession {
        /// The negotiated session timeout.
        timeout_ms: u32,
    },
    /// Ends the session and deletes its ephemerals.
    CloseSession {
        /// True if the leader expired the session, false if the client closed it.
        expired: bool,
    },
    /// Changes nothing. The request failed before it was proposed; this entry keeps its error in the session's request
    /// order.
    Fail(ErrorCode),
}

impl Txn {
    /// Serializes the transaction for the log and for proposals.
    pub fn encode(&self) -> Bytes {
        let mut encoder = Encoder::new();
        encoder.i64(self.time).u64(self.session).u32(self.origin.member).u64(self.origin.tag);
        self.action.encode(&mut encoder);
        encoder.finish()
    }

    /// Reads what [`Txn::encode`] wrote.
    pub fn decode(bytes: Bytes) -> Result<Txn, Malformed> {
        let mut decoder = Decoder::new(bytes);
        Ok(Txn {
            time: decoder.i64()?,
            session: decoder.u64()?,
            origin: Origin { member: decoder.u32()?, tag: decoder.u64()? },
            action: Action::decode(&mut decoder)?,
        })
    }
}

impl Action {
    /// Writes the action's type byte and fields.
    pub fn encode(&self, encoder: &mut Encoder) {
        match self {
            // Credentials are an optional prefix, so that they take no bytes for the many clients that have none.
            Action::One(operation, credentials) => {
                encode_credentials(credentials, encoder);
                operation.encode(encoder.u8(1));
            }
            Action::Multi(operations, credentials) => {
                encode_credentials(credentials, encoder);
                encoder.u8(2).list(operations, |encoder, operation| operation.encode(encoder));
            }
            Action::CreateSession { timeout_ms } => {
                encoder.u8(3).u32(*timeout_ms);
            }
            Action::CloseSession { expired } => {
                encoder.u8(4).u8(u8::from(*expired));
            }
            Action::Fail(error) => {
                encoder.u8(5).i32(error.code());
            }
        }
    }

    /// Reads what [`Action::encode`] wrote.
    pub fn decode(decoder: &mut Decoder) -> Result<Action, Malformed> {
        let mut kind = decoder.u8()?;
        let mut credentials = Credentials::default();
        if kind == CREDENTIALS_MARKER {
            credentials = Credentials::decode(decoder)?;
            kind = decoder.u8()?;
        }
        Ok(match kind {
            1 => Action::One(Operation::decode(decoder)?, credentials),
            2 => Action::Multi(decoder.list(Operation::decode)?, credentials),
            3 => Action::CreateSession { timeout_ms: decoder.u32()? },
            4 => Action::CloseSession { expired: decoder.u8()? != 0 },
            5 => Action::Fail(ErrorCode::from_code(decoder.i32()?)),
            _ => return Err(MALFORMED),
        })
    }
}

/// Marks a credentials prefix. Takes the position of an action's type byte.
const CREDENTIALS_MARKER: u8 = 6;

fn encode_credentials(credentials: &Credentials, encoder: &mut Encoder) {
    if !credentials.is_empty() {
        credentials.encode(encoder.u8(CREDENTIALS_MARKER));
    }
}

impl Operation {
    fn encode(&self, encoder: &mut Encoder) {
        match self {
            Operation::Create { path, data, acl, mode } => {
                encoder.u8(if acl.is_open() { 1 } else { 5 });
                encoder.text(path).nullable_bytes(data.as_deref()).i32(mode.flag());
                if !acl.is_open() {
                    acl.encode(encoder);
                }
            }
            Operation::Delete { path, version } => drop(encoder.u8(2).text(path).i32(*version)),
            Operation::SetData { path, data, version } => {
                encoder.u8(3).text(path).nullable_bytes(data.as_deref()).i32(*version);
            }
            Operation::Check { path, version } => drop(encoder.u8(4).text(path).i32(*version)),
            Operation::SetAcl { path, acl, version } => acl.encode(encoder.u8(6).text(path).i32(*version)),
            Operation::Refused(error) => drop(encoder.u8(7).i32(error.code())),
        }
    }

    fn decode(decoder: &mut Decoder) -> Result<Operation, Malformed> {
        let kind = decoder.u8()?;
        if kind == 7 {
            return Ok(Operation::Refused(ErrorCode::from_code(decoder.i32()?)));
        }
        let path = decoder.text()?;
        Ok(match kind {
            1 | 5 => {
                let data = decoder.nullable_bytes()?;
                let mode = CreateMode::from_flag(decoder.i32()?).ok_or(MALFORMED)?;
                let acl = if kind == 5 { AccessControl::decode(decoder)? } else { AccessControl::default() };
                Operation::Create { path, data, acl, mode }
            }
            2 => Operation::Delete { path, version: decoder.i32()? },
            3 => Operation::SetData { path, data: decoder.nullable_bytes()?, version: decoder.i32()? },
            4 => Operation::Check { path, version: decoder.i32()? },
            6 => {
                let version = decoder.i32()?;
                Operation::SetAcl { path, acl: AccessControl::decode(decoder)?, version }
            }
            _ => return Err(MALFORMED),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wire::jute::{Acl, Id};

    fn txn(action: Action) -> Txn {
        Txn { time: 5, session: 7, origin: Origin { member: 1, tag: 9 }, action }
    }

    fn operations() -> Vec<Operation> {
        let path = || "/a".to_owned();
        let acl = Acl { permissions: 1, id: Id { scheme: "world".into(), id: "anyone".into() } };
        let acl = AccessControl::resolve(&[acl], &Credentials::default()).unwrap();
        let (data, mode) = (Some(Bytes::from_static(b"1")), CreateMode::EphemeralSequential);
        vec![
            Operation::Create { path: path(), data: data.clone(), acl: AccessControl::default(), mode },
            Operation::Create { path: path(), data: None, acl: acl.clone(), mode },
            Operation::Delete { path: path(), version: 3 },
            Operation::SetData { path: path(), data: Some(Bytes::new()), version: -1 },
            Operation::SetData { path: path(), data: None, version: -1 },
            Operation::Check { path: path(), version: 0 },
            Operation::SetAcl { path: path(), acl, version: 1 },
            Operation::Refused(ErrorCode::InvalidAcl),
        ]
    }

    #[test]
    fn transactions_round_trip_and_truncated_input_is_rejected() {
        let mut credentials = Credentials::default();
        credentials.authenticate("digest", Some(&Bytes::from_static(b"me:secret"))).unwrap();
        let mut actions = vec![
            Action::Multi(operations(), credentials.clone()),
            Action::Multi(operations(), Credentials::default()),
            Action::CreateSession { timeout_ms: 6000 },
            Action::CloseSession { expired: true },
            Action::Fail(ErrorCode::SessionMoved),
        ];
        actions.extend(operations().into_iter().map(|operation| Action::One(operation, credentials.clone())));
        for action in actions {
            let txn = txn(action);
            let bytes = txn.encode();
            assert_eq!(Txn::decode(bytes.clone()), Ok(txn));
            for cut in 0..bytes.len() {
                assert!(Txn::decode(bytes.slice(..cut)).is_err(), "cut at {cut}");
            }
        }
    }

    #[test]
    fn open_acl_and_empty_credentials_add_no_bytes() {
        let create = operations().remove(0);
        let bytes = txn(Action::One(create, Credentials::default())).encode();
        // Time, session and origin; the type bytes of action and operation; path, data and mode.
        assert_eq!(bytes.len(), (8 + 8 + 4 + 8) + (1 + 1) + (4 + 2) + (4 + 1) + 4);
    }
}
