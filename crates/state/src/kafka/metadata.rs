//! Tracks the cluster's metadata store: the ZooKeeper ensemble and its sessions, or the KRaft quorum, and broker registrations.

use trace::{Event, EventKind, Name, QuorumRole, ZabRole, broker_id};

use crate::ClusterState;

/// A member of the ensemble.
#[derive(Clone, Copy, Debug)]
pub struct MemberState {
    /// What it does.
    pub role: ZabRole,
    /// Its epoch.
    pub epoch: u32,
    /// The last transaction in its tree.
    pub zxid: u64,
}

/// A replica of KRaft's metadata log: a controller, or a broker that follows it.
#[derive(Clone, Copy, Debug)]
pub struct QuorumMember {
    /// What it does.
    pub role: QuorumRole,
    /// Its epoch.
    pub epoch: i32,
    /// Up to where it knows the log to be committed.
    pub committed: i64,
}

/// A ZooKeeper session.
#[derive(Clone, Copy, Debug)]
pub struct SessionState {
    /// Timeout in ms.
    pub timeout: u32,
    /// The client that holds it, once it said so.
    pub client: Option<Name>,
}

/// What a broker's registration names in a KRaft cluster, where there are no sessions.
const NO_SESSION: u64 = 0;

/// Up to where the ensemble's transactions were folded.
///
/// A later leader delivers old transactions again, and repeats their events; only the first delivery counts.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Delivered {
    zxid: u64,
    by: Option<Name>,
}

impl Delivered {
    /// Whether an event of the transaction `zxid`, told by `node`, is news.
    pub(crate) fn is_news(&mut self, zxid: u64, node: Name) -> bool {
        let news = zxid > self.zxid || (zxid == self.zxid && self.by == Some(node));
        if news {
            *self = Delivered { zxid, by: Some(node) };
        }
        news
    }
}

/// The transaction of an event that only a leader of the ensemble tells.
pub(crate) fn transaction(kind: &EventKind) -> Option<u64> {
    match kind {
        EventKind::ZnodeChanged { zxid, .. }
        | EventKind::SessionOpened { zxid, .. }
        | EventKind::SessionEnded { zxid, .. } => Some(*zxid),
        _ => None,
    }
}

impl ClusterState {
    pub(super) fn apply_ensemble(&mut self, event: &Event) {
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
            // In a KRaft cluster it counts once it is unfenced.
            EventKind::BrokerRegistered { session: NO_SESSION, .. } => {}
            EventKind::BrokerRegistered { session, .. } => {
                if let Some(id) = broker_id(event.node) {
                    self.registered.insert(id, *session);
                }
            }
            _ => {}
        }
    }

    /// The member that leads the ensemble: of several that believe so, the one with the highest epoch.
    pub fn quorum_leader(&self) -> Option<Name> {
        let leaders = self.quorum.iter().filter(|(_, member)| member.role == QuorumRole::Leader);
        leaders.max_by_key(|(_, member)| member.epoch).map(|(name, _)| *name)
    }

    /// The leader of the ZooKeeper ensemble.
    pub fn zookeeper_leader(&self) -> Option<Name> {
        let leading = self.ensemble.iter().filter(|(_, member)| member.role == ZabRole::Leading);
        leading.max_by_key(|(_, member)| member.epoch).map(|(name, _)| *name)
    }
}
