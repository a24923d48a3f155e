//! Tracks the cluster's metadata store: the ZooKeeper ensemble and its sessions, or the KRaft quorum, and broker registrations.

use trace::{Event, EventKind, Name, QuorumRole, ZabRole, broker_id};

use crate::fold::ClusterState;

/// A member of the ZooKeeper ensemble.
#[derive(Clone, Copy, Debug)]
pub struct MemberState {
    /// The member's role in Zab.
    pub role: ZabRole,
    /// The member's current Zab epoch.
    pub epoch: u32,
    /// The last transaction applied to the member's znode tree.
    pub zxid: u64,
}

/// A replica of KRaft's metadata log: a controller, or a broker that follows it.
#[derive(Clone, Copy, Debug)]
pub struct QuorumMember {
    /// The replica's role in Raft.
    pub role: QuorumRole,
    /// The replica's current Raft epoch.
    pub epoch: i32,
    /// The offset up to which the replica knows the log to be committed.
    pub committed: i64,
}

/// A ZooKeeper session.
#[derive(Clone, Copy, Debug)]
pub struct SessionState {
    /// Session timeout in milliseconds.
    pub timeout: u32,
    /// The node that holds the session, known from its `SessionEstablished` event.
    pub client: Option<Name>,
}

/// The session id in a broker's registration with KRaft, which has no ZooKeeper sessions.
const NO_SESSION: u64 = 0;

/// Filters out repeated events of ZooKeeper transactions.
///
/// A later leader may deliver old transactions again and repeat their events. Only the first delivery counts.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ZxidFilter {
    zxid: u64,
    delivered_by: Option<Name>,
}

impl ZxidFilter {
    /// Whether an event that `node` emitted for transaction `zxid` belongs to its first delivery. If so, advances the
    /// filter.
    pub(crate) fn accept(&mut self, zxid: u64, node: Name) -> bool {
        let is_new = zxid > self.zxid || (zxid == self.zxid && self.delivered_by == Some(node));
        if is_new {
            *self = ZxidFilter { zxid, delivered_by: Some(node) };
        }
        is_new
    }
}

/// The zxid of an event that only a ZooKeeper leader emits.
pub(crate) fn zxid_of(kind: &EventKind) -> Option<u64> {
    match kind {
        EventKind::ZnodeChanged { zxid, .. }
        | EventKind::SessionOpened { zxid, .. }
        | EventKind::SessionEnded { zxid, .. } => Some(*zxid),
        _ => None,
    }
}

impl ClusterState {
    pub(super) fn apply_metadata(&mut self, event: &Event) {
        match &event.kind {
            EventKind::ZabRoleChanged { role, epoch } => {
                let zxid = self.ensemble.get(&event.node).map_or(0, |member| member.zxid);
                self.ensemble.insert(event.node, MemberState { role: *role, epoch: *epoch, zxid });
            }
            EventKind::ZabDelivered { zxid, .. } | EventKind::ZabSynchronized { zxid } => {
                if let Some(member) = self.ensemble.get_mut(&event.node) {
                    member.zxid = *zxid;
                }
            }
            EventKind::SessionOpened { session, timeout, .. } => {
                self.sessions.insert(*session, SessionState { timeout: *timeout, client: None });
            }
            EventKind::SessionEstablished { session, .. } => {
                if let Some(state) = self.sessions.get_mut(session) {
                    state.client = Some(event.node);
                }
            }
            EventKind::SessionEnded { session, .. } => {
                self.sessions.remove(session);
                self.registered.retain(|_, owner| owner != session);
            }
            EventKind::QuorumRoleChanged { role, epoch } => {
                let committed = self.quorum.get(&event.node).map_or(0, |member| member.committed);
                self.quorum.insert(event.node, QuorumMember { role: *role, epoch: *epoch, committed });
            }
            EventKind::MetadataCommitted { to, .. } => {
                if let Some(member) = self.quorum.get_mut(&event.node) {
                    member.committed = *to;
                }
            }
            EventKind::BrokerUnfenced { broker, .. } => {
                self.registered.insert(*broker, NO_SESSION);
            }
            EventKind::BrokerFenced { broker, .. } => {
                self.registered.remove(broker);
            }
            // With KRaft, a broker counts as registered only once it is unfenced.
            EventKind::BrokerRegistered { session: NO_SESSION, .. } => {}
            EventKind::BrokerRegistered { session, .. } => {
                if let Some(id) = broker_id(event.node) {
                    self.registered.insert(id, *session);
                }
            }
            _ => {}
        }
    }

    /// The leader of the KRaft quorum. If several replicas claim to lead, the one with the highest epoch.
    pub fn quorum_leader(&self) -> Option<Name> {
        let leaders = self.quorum.iter().filter(|(_, member)| member.role == QuorumRole::Leader);
        leaders.max_by_key(|(_, member)| member.epoch).map(|(name, _)| *name)
    }

    /// The leader of the ZooKeeper ensemble. If several members claim to lead, the one with the highest epoch.
    pub fn zookeeper_leader(&self) -> Option<Name> {
        let leading = self.ensemble.iter().filter(|(_, member)| member.role == ZabRole::Leading);
        leading.max_by_key(|(_, member)| member.epoch).map(|(name, _)| *name)
    }
}
