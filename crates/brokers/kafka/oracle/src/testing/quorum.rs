//! Test steps for KRaft's controllers and their metadata log.

use trace::{EventKind, Name, QuorumRole, StopReason};

use super::TestRun;

impl TestRun {
    /// Switches the cluster to KRaft mode.
    pub fn kraft(&mut self) -> &mut TestRun {
        self.context.kraft = true;
        self
    }

    pub fn become_quorum_leader(&mut self, controller: i32, epoch: i32) -> &mut TestRun {
        let role = QuorumRole::Leader;
        self.emit(&format!("controller-{controller}"), EventKind::QuorumRoleChanged { role, epoch })
    }

    pub fn become_quorum_follower(&mut self, controller: i32, epoch: i32) -> &mut TestRun {
        let role = QuorumRole::Follower;
        self.emit(&format!("controller-{controller}"), EventKind::QuorumRoleChanged { role, epoch })
    }

    /// A controller appends one record. `crc` distinguishes records.
    pub fn append_metadata(&mut self, controller: i32, offset: i64, epoch: i32, crc: u32) -> &mut TestRun {
        let appended = EventKind::MetadataAppended { offset, records: 1, epoch, crc };
        self.emit(&format!("controller-{controller}"), appended)
    }

    pub fn load_snapshot(&mut self, controller: i32, to: i64) -> &mut TestRun {
        self.emit(&format!("controller-{controller}"), EventKind::MetadataSnapshotLoaded { to })
    }

    pub fn truncate_metadata(&mut self, controller: i32, to: i64) -> &mut TestRun {
        self.emit(&format!("controller-{controller}"), EventKind::MetadataTruncated { to })
    }

    /// A controller crashes, restarts and becomes the active one.
    pub fn restart_and_elect_controller(&mut self, controller: i32) -> &mut TestRun {
        let name = format!("controller-{controller}");
        self.emit(&name, EventKind::NodeStopped { reason: StopReason::Crash });
        self.emit(&name, EventKind::NodeStarted { incarnation: 1 })
            .emit(&name, EventKind::ControllerElected { epoch: 2 })
    }

    /// A controller exits with the fatal error of this name.
    pub fn exit_with(&mut self, controller: i32, error: &str) -> &mut TestRun {
        let fatal = EventKind::FatalError { error: Name::new(error), message: "test error message".into() };
        self.emit(&format!("controller-{controller}"), fatal)
    }

    pub fn fence(&mut self, broker: i32) -> &mut TestRun {
        self.emit("controller-1", EventKind::BrokerFenced { broker, broker_epoch: 1 })
    }

    pub fn unfence(&mut self, broker: i32) -> &mut TestRun {
        self.emit("controller-1", EventKind::BrokerUnfenced { broker, broker_epoch: 1 })
    }

    pub fn commit_metadata(&mut self, controller: i32, to: i64) -> &mut TestRun {
        self.emit(&format!("controller-{controller}"), EventKind::MetadataCommitted { to, epoch: 1 })
    }
}
