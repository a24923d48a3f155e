//! Defines ZooKeeper's numeric constants: operation codes, reserved xids, event types, session states, modes and
//! permissions.

macro_rules! codes {
    ($(#[$attribute:meta])* $name:ident: $type:ty { $($(#[$variant_attribute:meta])* $variant:ident = $code:literal,)* }) => {
        $(#[$attribute])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr($type)]
        pub enum $name {
            $($(#[$variant_attribute])* $variant = $code,)*
        }

        impl $name {
            /// All variants.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// The variant with this code, if any.
            pub const fn from_code(code: $type) -> Option<Self> {
                match code { $($code => Some(Self::$variant),)* _ => None }
            }

            /// The variant's name, for traces.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$variant => stringify!($variant),)* }
            }

            /// The code on the wire.
            pub const fn code(self) -> $type {
                self as $type
            }
        }
    };
}
pub(super) use codes;

codes! {
    /// The operation code of a request.
    OpCode: i32 {
        /// A watch event; only from the server.
        Notification = 0,
        /// Create a znode.
        Create = 1,
        /// Delete a znode.
        Delete = 2,
        /// Check whether a znode exists.
        Exists = 3,
        /// Read a znode's data.
        GetData = 4,
        /// Write a znode's data.
        SetData = 5,
        /// Read a znode's access control list.
        GetAcl = 6,
        /// Write a znode's access control list.
        SetAcl = 7,
        /// List a znode's children.
        GetChildren = 8,
        /// Wait until the server has caught up with the leader.
        Sync = 9,
        /// Keep the session alive.
        Ping = 11,
        /// List a znode's children, with its stat.
        GetChildren2 = 12,
        /// Check a znode's version; clients send it only within a multi.
        Check = 13,
        /// Several operations, all or none.
        Multi = 14,
        /// Create a znode; the reply has its stat.
        Create2 = 15,
        /// Check whether the connection watches a znode.
        CheckWatches = 17,
        /// Stop watching a znode.
        RemoveWatches = 18,
        /// Authenticate.
        Auth = 100,
        /// Restore watches after a reconnect.
        SetWatches = 101,
        /// Restore watches after a reconnect, including persistent ones.
        SetWatches2 = 105,
        /// Watch a znode, or all below it, until the watch is removed.
        AddWatch = 106,
        /// Begin a session. Labels the connect request, which has no header and so no code on the wire.
        CreateSession = -10,
        /// End the session.
        CloseSession = -11,
        /// The result of a failed operation of a multi.
        Error = -1,
    }
}

/// Reserved xids, which are outside a client's request counter.
pub mod xid {
    /// A watch event.
    pub const NOTIFICATION: i32 = -1;
    /// A ping and its reply.
    pub const PING: i32 = -2;
    /// An auth packet and its reply.
    pub const AUTH: i32 = -4;
    /// Restored watches and their reply.
    pub const SET_WATCHES: i32 = -8;
}

codes! {
    /// The change that triggered a watch.
    EventType: i32 {
        /// The session's state changed, not a znode.
        None = -1,
        /// The znode was created.
        NodeCreated = 1,
        /// The znode was deleted.
        NodeDeleted = 2,
        /// The znode's data changed.
        NodeDataChanged = 3,
        /// A child was created or deleted.
        NodeChildrenChanged = 4,
    }
}

codes! {
    /// The state of a session, as its client sees it.
    KeeperState: i32 {
        /// No connection.
        Disconnected = 0,
        /// Connected.
        SyncConnected = 3,
        /// Authentication failed.
        AuthFailed = 4,
        /// Connected to a read-only server.
        ConnectedReadOnly = 5,
        /// The ensemble has ended the session.
        Expired = -112,
        /// The client has ended the session.
        Closed = 7,
    }
}

codes! {
    /// The kind of znode to create: bit 0 ephemeral, bit 1 sequential.
    CreateMode: i32 {
        /// Exists until it is deleted.
        Persistent = 0,
        /// Deleted when its session ends.
        Ephemeral = 1,
        /// Persistent, with a sequence number appended to its name.
        PersistentSequential = 2,
        /// Ephemeral, with a sequence number appended to its name.
        EphemeralSequential = 3,
    }
}

codes! {
    /// The lifetime and scope of a watch added by `addWatch`.
    AddWatchMode: i32 {
        /// The watch stays registered after it fires.
        Persistent = 0,
        /// Persistent, and also covers all descendants.
        PersistentRecursive = 1,
    }
}

codes! {
    /// Selects the watches that `checkWatches` and `removeWatches` apply to.
    WatcherType: i32 {
        /// Watches set by getChildren.
        Children = 1,
        /// Watches set by getData and exists.
        Data = 2,
        /// All, persistent ones included.
        Any = 3,
    }
}

impl CreateMode {
    /// Whether the znode is deleted when its session ends.
    pub const fn is_ephemeral(self) -> bool {
        self as i32 & 1 != 0
    }

    /// Whether a sequence number is appended to the znode's name.
    pub const fn is_sequential(self) -> bool {
        self as i32 & 2 != 0
    }
}

/// Bits of an access control list's permissions.
pub mod permission {
    /// Read data, list children.
    pub const READ: i32 = 1;
    /// Write data.
    pub const WRITE: i32 = 2;
    /// Create children.
    pub const CREATE: i32 = 4;
    /// Delete children.
    pub const DELETE: i32 = 8;
    /// Change the access control list.
    pub const ADMIN: i32 = 16;
    /// All permissions.
    pub const ALL: i32 = 31;
}
