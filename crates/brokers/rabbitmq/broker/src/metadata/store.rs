//! This node's copy of the metadata, and its requests to change it.

use std::rc::Rc;
use std::time::Duration;

use amqp::v091::{Exception, FieldTable};
use bytes::Bytes;
use rabbitmq_metadata::{Change, Command, Metadata, Outcome, Queue, VirtualHost};
use rabbitmq_queue::{Message, Version};
use rabbitmq_raft::codec::{DecodeError, Reader, Writer};
use rabbitmq_raft::{GroupId, Role, Snapshot};
use sorted::Map;
use tokio::sync::oneshot;
use trace::{EventId, Name};

use super::QueueInfo;
use crate::cluster::{Group, PeerMessage};
use crate::context::{Context, NodeId, QueueId};
use crate::handle::Handle;
use crate::mnesia::MnesiaMessage;

pub const METADATA_GROUP: GroupId = 0;
/// The time after which a change fails: `khepri_default_timeout`.
pub const CHANGE_TIMEOUT: Duration = Duration::from_secs(30);
const TICK_INTERVAL: Duration = Duration::from_secs(1);

/// A change that this node has requested and not applied yet.
struct Proposal {
    entry: Bytes,
    /// The leader that has the entry. As in Ra, no other gets it unless this one refuses it or disconnects.
    sent_to: Option<NodeId>,
    result: oneshot::Sender<Applied>,
}

impl Proposal {
    fn send(&mut self, ctx: &mut Context, leader: Option<NodeId>) {
        self.sent_to = leader.filter(|leader| ctx.is_connected(*leader));
        if let Some(leader) = self.sent_to {
            ctx.send(leader, PeerMessage::Propose(self.entry.clone()));
        } else if let Some(oldest) = ctx.running.oldest() {
            ctx.send(oldest, PeerMessage::Mnesia(MnesiaMessage::propose(self.entry.clone())));
        }
    }
}

/// The event at which a proposal was applied, and its result.
type Applied = (EventId, Result<Outcome, Exception>);

pub struct MetadataStore {
    /// `None` in version 3.10, where the module `mnesia` orders the entries.
    pub group: Option<Group>,
    pub state: Metadata,
    /// The index of the latest applied entry.
    pub applied: u64,
    version: Version,
    queues: Map<QueueId, Rc<QueueInfo>>,
    empty_vhost: VirtualHost,
    /// By the id at the start of their entries.
    proposals: Map<u64, Proposal>,
}

impl MetadataStore {
    pub fn start(ctx: &mut Context) -> MetadataStore {
        let nodes = ctx.nodes();
        let group =
            (!ctx.has_mnesia()).then(|| Group::start(ctx, METADATA_GROUP, Name::new("khepri"), &nodes, TICK_INTERVAL));
        let version = ctx.queue_version();
        let state = Metadata::new();
        let empty_vhost = state.vhosts().next().expect("a new store has a virtual host").clone();
        MetadataStore { group, state, applied: 0, version, queues: Map::new(), empty_vhost, proposals: Map::new() }
    }

    /// Returns the virtual host of a client or a queue, or an empty one for an operation that has outlived its own.
    pub fn vhost(&self, name: &str) -> &VirtualHost {
        self.state.vhost(name).unwrap_or(&self.empty_vhost)
    }

    pub fn queue(&self, id: QueueId) -> Option<&Rc<QueueInfo>> {
        self.queues.get(&id)
    }

    pub fn queue_by_name(&self, vhost: &str, name: &str) -> Option<&Rc<QueueInfo>> {
        self.queue(self.vhost(vhost).queue(name)?.id)
    }

    pub fn queues(&self) -> impl Iterator<Item = &Rc<QueueInfo>> {
        self.queues.values()
    }

    /// Returns the queues that a message's exchange routes it to. `headers` are the message's.
    pub fn route(
        &self,
        ctx: &mut Context,
        vhost: &str,
        message: &Message,
        headers: Option<&FieldTable>,
    ) -> Vec<&Rc<QueueInfo>> {
        let keys: Vec<_> = message.routing_keys().iter().map(String::as_str).collect();
        self.vhost(vhost)
            .route_on(
                ctx.id.cast_unsigned(),
                &mut |count| ctx.entropy.below(count as u64) as usize,
                message.exchange(),
                &keys,
                headers,
            )
            .into_iter()
            .filter_map(|queue| self.queue(queue.id))
            .collect()
    }

    /// Whether this node orders the changes.
    pub fn is_leader(&self, ctx: &Context) -> bool {
        self.group.as_ref().map_or_else(|| ctx.running.oldest() == Some(ctx.id), Group::is_leader)
    }

    fn leader(&self) -> Option<NodeId> {
        self.group.as_ref()?.member.leader().map(u32::cast_signed)
    }

    /// Requests a change, and returns the proposal's id with the receiver of its result.
    pub fn propose(&mut self, ctx: &mut Context, command: &Command) -> (u64, oneshot::Receiver<Applied>) {
        let (id, (result, applied)) = (ctx.next_id(), oneshot::channel());
        let entry = command.encode(Writer::new().u64(id)).finish();
        let mut proposal = Proposal { entry, sent_to: None, result };
        proposal.send(ctx, self.leader());
        self.proposals.insert(id, proposal);
        (id, applied)
    }

    /// Sends the open proposals that no other leader has. Applying a command twice has no further effect.
    pub fn resend(&mut self, ctx: &mut Context) {
        let leader = self.leader();
        let is_free = |proposal: &&mut Proposal| proposal.sent_to.is_none() || proposal.sent_to == leader;
        self.proposals.values_mut().filter(is_free).for_each(|proposal| proposal.send(ctx, leader));
    }

    /// Appends an entry if this node leads.
    pub fn on_propose(&mut self, ctx: &mut Context, from: NodeId, entry: Bytes) {
        let group = self.group.as_mut().filter(|_| decode_entry(entry.clone()).is_ok());
        if group.is_some_and(|group| group.member.propose(entry).is_err()) {
            ctx.send(from, PeerMessage::NotLeader);
        }
    }

    /// Takes the proposals back from a node that has refused them or has disconnected.
    pub fn on_leader_lost(&mut self, ctx: &mut Context, node: NodeId) {
        let leader = self.leader().filter(|leader| *leader != node);
        let proposals = self.proposals.values_mut().filter(|proposal| proposal.sent_to == Some(node));
        proposals.for_each(|proposal| proposal.send(ctx, leader));
    }

    pub fn on_node_up(&mut self, ctx: &mut Context, node: NodeId) {
        let Some(Group { member, .. }) = &mut self.group else { return };
        if member.role() == Role::Prospective {
            // The node may complete a majority, so the cluster need not wait for the next election timeout.
            member.start_election(ctx.raft_now());
        } else if member.leader() == Some(node.cast_unsigned()) {
            self.resend(ctx);
        }
    }

    /// Applies an entry, and completes its proposal if this node made it.
    pub(super) fn apply(
        &mut self,
        cause: EventId,
        index: u64,
        entry: Option<Bytes>,
    ) -> Result<Vec<Change>, DecodeError> {
        self.applied = index;
        let Some((id, command)) = entry.map(decode_entry).transpose()? else { return Ok(Vec::new()) };
        let applied = self.state.apply(index, command);
        for change in &applied.changes {
            match change {
                Change::QueueAdded(queue) => {
                    self.queues.insert(queue.id, Rc::new(QueueInfo::new(queue)));
                    self.update_policy(queue);
                }
                Change::PoliciesChanged(vhost) => {
                    self.state.queues().filter(|queue| queue.vhost == *vhost).for_each(|it| self.update_policy(it));
                }
                Change::QueueRemoved(queue, _) => drop(self.queues.remove(&queue.id)),
                _ => {}
            }
        }
        if let Some(proposal) = self.proposals.remove(&id) {
            let _ = proposal.result.send((cause, applied.result));
        }
        Ok(applied.changes)
    }

    fn update_policy(&self, queue: &Queue) {
        let definition = self.vhost(&queue.vhost).queue_policies(queue, self.version).definition();
        let info = &self.queues[&queue.id];
        info.previous_policy.replace(info.policy.replace(definition));
    }

    /// Replaces the state, and returns the queues that the new one lacks.
    pub fn restore(&mut self, snapshot: Snapshot) -> Result<Vec<QueueId>, DecodeError> {
        (self.state, self.applied) = (Metadata::restore(snapshot.data)?, snapshot.last.index);
        // A running queue shares its `QueueInfo`, and reads its policy there.
        let info = |queue: &Rc<Queue>| {
            let new = QueueInfo::new(queue);
            let is_same = |it: &&Rc<QueueInfo>| (&it.declaration, &it.members) == (&new.declaration, &new.members);
            (queue.id, self.queues.get(&queue.id).filter(is_same).cloned().unwrap_or_else(|| Rc::new(new)))
        };
        let queues = self.state.queues().map(info).collect();
        let previous = std::mem::replace(&mut self.queues, queues);
        self.state.queues().for_each(|queue| self.update_policy(queue));
        Ok(previous.into_keys().filter(|id| !self.queues.contains_key(id)).collect())
    }
}

fn decode_entry(entry: Bytes) -> Result<(u64, Command), DecodeError> {
    let reader = &mut Reader::new(entry);
    let decoded = (reader.u64()?, Command::decode(reader)?);
    reader.finish().map(|()| decoded)
}

impl Handle {
    /// Changes the metadata, and waits until this node has applied the change. Returns `None` after
    /// [`CHANGE_TIMEOUT`]; the change may then still take effect.
    pub async fn change(&self, command: Command) -> Option<Result<Outcome, Exception>> {
        if let Some(result) = self.with(|node| node.metadata.state.try_locally(&command)) {
            return Some(result);
        }
        if self.with(|node| node.ctx.has_mnesia()) {
            return self.transact(&command).await;
        }
        let (id, applied) = self.with(|node| node.metadata.propose(&mut node.ctx, &command));
        let Ok(Ok((cause, result))) = self.host.timeout(CHANGE_TIMEOUT, applied).await else {
            self.with(|node| node.metadata.proposals.remove(&id));
            return None;
        };
        self.cause.set(cause);
        Some(result)
    }

    /// Repeats a change that cannot fail until it is applied.
    pub async fn change_eventually(&self, command: Command) {
        while self.change(command.clone()).await.is_none() {}
    }
}
