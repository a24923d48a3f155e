//! Test steps for KRaft's controllers and their metadata log.

use trace::{EventKind, Name, QuorumRole, StopReason};

use super::TestRun;

impl TestRun {
    /// Switches the cluster to KRaft mode.
    pub fn kraft(&mut self) -> &mut TestRun {
        self.context.kraft = true;
        self
    }

    pub fn quorum_leads(&mut self, controller: i32, epoch: i32) -> &mut TestRun {
        let role = QuorumRole::Leader;
        self.emit(&format!("controller-{controller}"), EventKind::QuorumRoleChanged { role, epoch })
    }

    pub fn quorum_follows(&mut self, controller: i32, epoch: i32) -> &mut TestRun {
        let role = QuorumRole::Follower;
        self.emit(&format!("controller-{controller}"), EventKind::QuorumRoleChanged { role, epoch })
    }

    /// A controller appends one record. `crc` distinguishes records.
    pub fn appends(&mut self, controller: i32, offset: i64, epoch: i32, crc: u32) -> &mut TestRun {
        let appended = EventKind::MetadataAppended { offset, records: 1, epoch, crc };
        self.emit(&format!("controller-{controller}"), appended)
    }

    pub fn loads_snapshot(&mut self, controller: i32, to: i64) -> &mut TestRun {
        self.emit(&format!("controller-{controller}"), EventKind::MetadataSnapshotLoaded { to })
    }

    pub fn truncates_metadata(&mut self, controller: i32, to: i64) -> &mut TestRun {
        self.emit(&format!("controller-{controller}"), EventKind::MetadataTruncated { to })
    }

    /// A controller crashes, restarts and becomes the active one.
    pub fn controller_returns(&mut self, controller: i32) -> &mut TestRun {
        let name = format!("controller-{controller}");
        self.emit(&name, EventKind::NodeStopped { reason: StopReason::Crash });
        self.emit(&name, EventKind::NodeStarted { incarnation: 1 })
            .emit(&name, EventKind::ControllerElected { epoch: 2 })
    }

    /// A controller exits with the fatal error of this name.
    pub fn exits_with(&mut self, controller: i32, error: &str) -> &mut TestRun {
        let fatal = EventKind::FatalError { error: Name::new(error), message: "its reason".into() };
        self.emit(&format!("controller-{controller}"), fatal)
    }

    pub fn fences(&mut self, broker: i32) -> &mut TestRun {
        self.emit("controller-1", EventKind::BrokerFenced { broker, broker_epoch: 1 })
    }

    pub fn unfences(&mut self, broker: i32) -> &mut TestRun {
        self.emit("controller-1", EventKind::BrokerUnfenced { broker, broker_epoch: 1 })
    }

    pub fn commits_metadata(&mut self, controller: i32, to: i64) -> &mut TestRun {
        self.emit(&format!("controller-{controller}"), EventKind::MetadataCommitted { to, epoch: 1 })
    }
}
