//! A KRaft cluster's controllers and their log.

use trace::{EventKind, Name, QuorumRole, StopReason};

use super::Story;

impl Story {
    /// The cluster has controllers instead of an ensemble.
    pub fn kraft(&mut self) -> &mut Story {
        self.context.kraft = true;
        self
    }

    pub fn quorum_leads(&mut self, controller: i32, epoch: i32) -> &mut Story {
        let role = QuorumRole::Leader;
        self.tell(&format!("controller-{controller}"), EventKind::QuorumRoleChanged { role, epoch })
    }

    pub fn quorum_follows(&mut self, controller: i32, epoch: i32) -> &mut Story {
        let role = QuorumRole::Follower;
        self.tell(&format!("controller-{controller}"), EventKind::QuorumRoleChanged { role, epoch })
    }

    /// A controller's log gets one record of this epoch; records with other `crc` are others.
    pub fn appends(&mut self, controller: i32, offset: i64, epoch: i32, crc: u32) -> &mut Story {
        let appended = EventKind::MetadataAppended { offset, records: 1, epoch, crc };
        self.tell(&format!("controller-{controller}"), appended)
    }

    pub fn loads_snapshot(&mut self, controller: i32, to: i64) -> &mut Story {
        self.tell(&format!("controller-{controller}"), EventKind::MetadataSnapshotLoaded { to })
    }

    pub fn cuts_metadata(&mut self, controller: i32, to: i64) -> &mut Story {
        self.tell(&format!("controller-{controller}"), EventKind::MetadataTruncated { to })
    }

    /// A controller dies, returns and becomes the active one.
    pub fn controller_returns(&mut self, controller: i32) -> &mut Story {
        let name = format!("controller-{controller}");
        self.tell(&name, EventKind::NodeStopped { reason: StopReason::Crash });
        self.tell(&name, EventKind::NodeStarted { incarnation: 1 })
            .tell(&name, EventKind::ControllerElected { epoch: 2 })
    }

    /// A controller exits with the fatal error of this name.
    pub fn exits_with(&mut self, controller: i32, error: &str) -> &mut Story {
        let fatal = EventKind::FatalError { error: Name::new(error), message: "its reason".into() };
        self.tell(&format!("controller-{controller}"), fatal)
    }

    pub fn fences(&mut self, broker: i32) -> &mut Story {
        self.tell("controller-1", EventKind::BrokerFenced { broker, broker_epoch: 1 })
    }

    pub fn unfences(&mut self, broker: i32) -> &mut Story {
        self.tell("controller-1", EventKind::BrokerUnfenced { broker, broker_epoch: 1 })
    }

    pub fn commits_metadata(&mut self, controller: i32, to: i64) -> &mut Story {
        self.tell(&format!("controller-{controller}"), EventKind::MetadataCommitted { to, epoch: 1 })
    }
}
