//! Deprecated names of renamed items, kept so that existing programs compile.

use crate::election::ServerState;
use crate::path::ancestors;
use crate::types::Zxid;
use crate::zab::{History, PersistentState, SyncMode};

/// Deprecated name of [`ServerState`].
#[deprecated(since = "0.3.0", note = "renamed to `ServerState`")]
pub type Standing = ServerState;

/// Deprecated name of [`PersistentState`].
#[deprecated(since = "0.3.0", note = "renamed to `PersistentState`")]
pub type Durable = PersistentState;

/// Deprecated name of [`SyncMode`].
#[deprecated(since = "0.3.0", note = "renamed to `SyncMode`")]
pub type Plan = SyncMode;

/// Deprecated name of [`ancestors`].
#[deprecated(since = "0.3.0", note = "renamed to `ancestors`")]
pub fn lineage(path: &str) -> impl Iterator<Item = &str> {
    ancestors(path)
}

impl History {
    /// Deprecated name of [`History::contains`].
    #[deprecated(since = "0.3.0", note = "renamed to `contains`")]
    pub fn holds(&self, zxid: Zxid) -> bool {
        self.contains(zxid)
    }

    /// Deprecated name of [`History::sync_mode`].
    #[deprecated(since = "0.3.0", note = "renamed to `sync_mode`")]
    pub fn plan(&self, last: Zxid) -> SyncMode {
        self.sync_mode(last)
    }
}
