//! Validates a write before it is proposed: the create mode, the path syntax and the ACL. Checks that depend on the
//! tree run when the transaction is applied.

use wire::jute::{self, Acl};

use crate::acl::{AccessControl, Credentials};
use crate::path::{has_parent, is_valid};
use crate::txn::Operation;
use crate::types::{CreateMode, ErrorCode};

/// The create modes of container and TTL znodes, which this server does not support.
const UNIMPLEMENTED_MODES: std::ops::RangeInclusive<i32> = 4..=6;

/// Validates a client's operation and converts it to a tree operation.
pub(super) fn operation(operation: jute::Operation, credentials: &Credentials) -> Result<Operation, ErrorCode> {
    use jute::Operation as Requested;
    Ok(match operation {
        Requested::Create { path, data, acl, flags } | Requested::Create2 { path, data, acl, flags } => {
            let mode = CreateMode::from_flag(flags).ok_or(match UNIMPLEMENTED_MODES.contains(&flags) {
                true => ErrorCode::Unimplemented,
                false => ErrorCode::BadArguments,
            })?;
            if !has_parent(&path) {
                return Err(ErrorCode::BadArguments);
            }
            Operation::Create { path, data, acl: AccessControl::resolve(&acl, credentials)?, mode }
        }
        Requested::Delete { path, version } => Operation::Delete { path, version },
        Requested::SetData { path, data, version } => Operation::SetData { path, data, version },
        Requested::Check { path, version } => Operation::Check { path, version },
    })
}

/// Converts the operations of a multi. An invalid one becomes `Refused` and fails only when applied, because an earlier
/// one may fail first.
pub(super) fn multi(operations: Vec<jute::Operation>, credentials: &Credentials) -> Vec<Operation> {
    let prepare = |requested| operation(requested, credentials).unwrap_or_else(Operation::Refused);
    operations.into_iter().map(prepare).collect()
}

/// Validates a `setACL` request and converts it to a tree operation.
pub(super) fn set_acl(
    path: String,
    acl: &[Acl],
    version: i32,
    credentials: &Credentials,
) -> Result<Operation, ErrorCode> {
    if !is_valid(&path) {
        return Err(ErrorCode::BadArguments);
    }
    Ok(Operation::SetAcl { path, acl: AccessControl::resolve(acl, credentials)?, version })
}
