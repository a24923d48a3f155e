//! ZooKeeper's error codes.

use super::code::codes;

codes! {
    /// An error code of a reply, `Ok` included.
    ErrorCode: i32 {
        /// No error.
        Ok = 0,
        /// The server failed.
        SystemError = -1,
        /// The server's state is inconsistent. Also the result of the operations after the failed one in a multi.
        RuntimeInconsistency = -2,
        /// The server's data is inconsistent.
        DataInconsistency = -3,
        /// The connection broke; whether the operation took effect is unknown.
        ConnectionLoss = -4,
        /// The request could not be decoded.
        MarshallingError = -5,
        /// The operation is not implemented.
        Unimplemented = -6,
        /// The operation timed out.
        OperationTimeout = -7,
        /// The request has invalid arguments.
        BadArguments = -8,
        /// A reconfiguration must wait for a quorum of the new configuration.
        NewConfigNoQuorum = -13,
        /// Another reconfiguration is in progress.
        ReconfigInProgress = -14,
        /// The session is not known to this server.
        UnknownSession = -12,
        /// Marks the start of the API errors, as opposed to system errors.
        ApiError = -100,
        /// No such znode.
        NoNode = -101,
        /// The access control list does not permit the operation.
        NoAuth = -102,
        /// The znode's version differs from the expected one.
        BadVersion = -103,
        /// Ephemeral znodes cannot have children.
        NoChildrenForEphemerals = -108,
        /// The znode already exists.
        NodeExists = -110,
        /// The znode has children.
        NotEmpty = -111,
        /// The session has expired.
        SessionExpired = -112,
        /// An invalid callback; client side only.
        InvalidCallback = -113,
        /// The access control list is invalid.
        InvalidAcl = -114,
        /// Authentication failed.
        AuthFailed = -115,
        /// The session has moved to another server.
        SessionMoved = -118,
        /// The server is read-only.
        NotReadOnly = -119,
        /// The session is local and cannot own ephemerals.
        EphemeralOnLocalSession = -120,
        /// No such watcher.
        NoWatcher = -121,
        /// The request was throttled.
        RequestTimeout = -122,
        /// Reconfiguration is disabled.
        ReconfigDisabled = -123,
    }
}

impl std::fmt::Display for ErrorCode {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(self.name())
    }
}

impl std::error::Error for ErrorCode {}
