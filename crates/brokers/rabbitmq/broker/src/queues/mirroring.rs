//! The master and the mirrors of a mirrored classic queue, with `ha-mode: all`.
//!
//! The master sends its records to all other running nodes, and confirms a message when all of them have stored it.
//! A new mirror, and each mirror after a promotion, first gets a snapshot. If the oldest mirror may not succeed its master,
//! the queue halts until that master returns.

use std::collections::VecDeque;
use std::rc::Rc;

use rabbitmq_definitions::MirrorPolicy;
use rabbitmq_queue::{ChannelId, Command, Effect, Publisher, Queue, Record, Reply, StoredQueue};
use sorted::Map;
use trace::EventKind;

use super::acceptance::PendingAcceptances;
use super::classic::{ClassicQueue, ClassicQueues, State};
use super::mirror_message::{MirrorMessage, Progress, Update};
use super::respond;
use super::store::Store;
use super::synchronisation::{Synchronisation, published_entry};
use crate::cluster::{PeerMessage, Response};
use crate::context::{Context, NodeId, QueueId, incarnation_of};
use crate::metadata::QueueInfo;
use crate::mnesia::Departure;

/// The state that a classic queue has in addition if it is mirrored.
#[derive(Default)]
pub(super) struct Mirroring {
    /// A mirror's messages; `None` in the master.
    copy: Option<StoredQueue>,
    synchronisation: Synchronisation,
    /// In the master: whether a mirror may lack messages because of `ha-sync-mode: manual`.
    is_manual: bool,
    /// The size of a mirror's file after its latest compaction.
    compacted_bytes: u64,
    publishers: Map<ChannelId, Progress>,
    /// In the master: the latest receipt of each running node, this one included.
    receipts: sorted::Map<NodeId, u64>,
    /// In the master: the messages to confirm, each with the receipt that it needs from all nodes.
    confirms: VecDeque<(u64, Publisher)>,
}

impl Mirroring {
    pub fn is_mirror(&self) -> bool {
        self.copy.is_some()
    }
}

impl ClassicQueue {
    fn mirroring(&mut self) -> &mut Mirroring {
        self.mirroring.as_mut().expect("the queue is mirrored")
    }

    fn mirror_policy(&self) -> MirrorPolicy {
        MirrorPolicy::of(&self.info.policy.borrow())
    }

    /// Applies a command in the master.
    pub(super) fn apply_and_mirror(&mut self, ctx: &mut Context, command: Command) {
        let (id, mut update) = (self.info.id, Update::default());
        let effects = match command {
            Command::Republish { publisher, .. }
                if self.mirroring().publishers.get(&publisher.channel).is_some_and(|it| it.has_seen(publisher)) =>
            {
                vec![self.mirroring().publishers[&publisher.channel].repeat_outcome(publisher)]
            }
            Command::ChannelDown { channel } if self.mirroring().publishers.remove(&channel).is_some() => {
                update.publishers.push((channel, None));
                self.queue.apply(ctx.wall(), command)
            }
            command => self.effects_of(ctx, command),
        };
        let mut local = Vec::new();
        for effect in effects {
            match effect {
                Effect::Write(record) => update.records.push(record),
                Effect::ConfirmAfterSync { channel, sequence } => {
                    let receipt = *update.receipt.get_or_insert_with(|| ctx.next_id());
                    self.mirroring().confirms.push_back((receipt, Publisher { channel, sequence }));
                    let progress = self.mirroring().publishers.entry(channel).or_default();
                    update.publishers.push((channel, Some(progress.record(sequence, true))));
                }
                Effect::Reply { channel, reply: Reply::Nack { sequence } } => {
                    let progress = self.mirroring().publishers.entry(channel).or_default();
                    update.publishers.push((channel, Some(progress.record(sequence, false))));
                    local.push(effect);
                }
                effect => local.push(effect),
            }
        }
        if update != Update::default() {
            self.store_update(ctx, ctx.id, &update);
            let message = PeerMessage::Mirror { queue: id, message: MirrorMessage::Update(update) };
            ctx.running.others(ctx.id).into_iter().for_each(|node| ctx.peers.send(node, ctx.cause, &message));
        }
        local.into_iter().for_each(|effect| self.execute(ctx, effect));
    }

    /// Writes an update, and then sends its receipt to the master.
    fn store_update(&mut self, ctx: &mut Context, master: NodeId, update: &Update) {
        let Some(store) = &mut self.store else {
            return update.receipt.into_iter().for_each(|receipt| send_receipt(ctx, self.info.id, master, receipt));
        };
        if update.is_snapshot {
            store.rewrite(ctx);
        } else {
            update.records.iter().for_each(|record| store.append(ctx, record));
        }
        if let Some(receipt) = update.receipt {
            store.confirm_after_write(ctx, ChannelId { node: master, id: 0 }, receipt);
        }
    }

    fn on_update(&mut self, ctx: &mut Context, master: NodeId, mut update: Update) {
        let (name, policy) = (self.info.name, self.mirror_policy());
        let synchronisation = &mut self.mirroring().synchronisation;
        let was_complete = synchronisation.is_complete();
        synchronisation.on_update(&mut update, policy);
        if synchronisation.is_complete() != was_complete || (update.is_snapshot && !was_complete) {
            ctx.emit(synchronisation.event(name));
        }
        self.store_update(ctx, master, &update);
        let Mirroring { copy: Some(copy), publishers, .. } = self.mirroring() else {
            unreachable!("a mirror has a copy")
        };
        if update.is_snapshot {
            *copy = StoredQueue::default();
            publishers.clear();
        }
        update.records.into_iter().for_each(|record| copy.apply(record));
        for (channel, progress) in update.publishers {
            match progress {
                Some(progress) => publishers.insert(channel, progress),
                None => publishers.remove(&channel),
            };
        }
    }

    fn release_confirms(&mut self, ctx: &mut Context) {
        let id = self.info.id;
        let Some(mirroring) = self.mirroring.as_mut().filter(|_| ctx.running.is_saved) else { return };
        let stored = mirroring.receipts.values().copied().min().unwrap_or(0);
        while let Some((_, publisher)) = self.mirroring().confirms.pop_front_if(|(receipt, _)| *receipt <= stored) {
            self.record_acceptance(ctx, publisher.channel, publisher.sequence);
            respond(ctx, id, publisher.channel, Response::Reply(Reply::Confirm { sequence: publisher.sequence }));
        }
    }

    /// Follows a change of the running nodes: promotes this mirror, and synchronises the new mirrors of this master.
    pub(super) fn update_mirrors(&mut self, ctx: &mut Context) {
        let Some(mirroring) = &mut self.mirroring else { return };
        mirroring.publishers.retain(|channel, _| ctx.running.contains(channel.node));
        let master = ctx.home_of(&self.info);
        match self.state {
            State::Mirror if master.is_none() => mirroring.synchronisation = Synchronisation::Halted,
            State::Mirror if master == Some(ctx.id) => {
                self.promote(ctx);
                self.add_mirrors(ctx, true);
            }
            State::Running => self.add_mirrors(ctx, self.mirror_policy().is_automatic),
            State::Mirror | State::Deleting | State::Stopped => {}
        }
    }

    /// Synchronises all mirrors if the policy has become `ha-sync-mode: automatic`.
    pub(super) fn apply_sync_mode(&mut self, ctx: &mut Context) {
        if self.state != State::Running || self.mirroring.is_none() {
            return;
        }
        if self.mirroring().is_manual && self.mirror_policy().is_automatic {
            self.mirroring().is_manual = false;
            self.mirroring().receipts.retain(|node, _| *node == ctx.id);
            self.add_mirrors(ctx, true);
        }
    }

    /// Sends a snapshot to each running node that has none from this master.
    fn add_mirrors(&mut self, ctx: &mut Context, with_messages: bool) {
        let is_manual = !self.mirror_policy().is_automatic;
        self.mirroring().is_manual |= is_manual;
        let receipts = &mut self.mirroring().receipts;
        receipts.retain(|node, _| ctx.running.contains(*node));
        let new: Vec<_> = ctx.running.nodes().filter(|node| !receipts.contains_key(node)).collect();
        for node in new {
            self.mirroring().receipts.insert(node, 0);
            if node != ctx.id {
                let message = MirrorMessage::Update(self.snapshot(ctx.next_id(), with_messages));
                ctx.send(node, PeerMessage::Mirror { queue: self.info.id, message });
            }
        }
        self.release_confirms(ctx);
    }

    fn snapshot(&mut self, receipt: u64, with_messages: bool) -> Update {
        let publishers = self.mirroring().publishers.iter().map(|(channel, it)| (*channel, Some(*it))).collect();
        let mut records = self.queue.records();
        let mut missing = Vec::new();
        if !with_messages {
            missing.extend(records.iter().filter_map(published_entry));
            records.retain(|record| matches!(record, Record::Started { .. }));
        }
        Update { is_snapshot: true, receipt: Some(receipt), records, missing, publishers }
    }

    /// Serves the mirror's messages. As in RabbitMQ, all of them count as redelivered.
    fn promote(&mut self, ctx: &mut Context) {
        let copy = self.mirroring().copy.take().expect("a mirror has a copy");
        self.queue = Queue::recover(self.queue.name().clone(), self.info.config(ctx), copy, ctx.wall());
        self.state = State::Running;
        self.store.iter_mut().for_each(|store| store.rewrite(ctx));
        ctx.emit(self.queue.recovered_event());
        ctx.emit(EventKind::QueueLeaderStarted { queue: self.info.name, term: 0 });
        ctx.set_queue_timer(self.info.id, ctx.wall(), self.queue.next_timer());
    }

    /// The complete file of the queue or of the mirror.
    pub(super) fn compacted(&self) -> Vec<u8> {
        self.with_stored_queue(Queue::compacted)
    }

    /// Reads the queue that the file must describe: a mirror's copy, or else the queue itself.
    pub(super) fn with_stored_queue<T>(&self, read: impl FnOnce(&Queue) -> T) -> T {
        match self.mirroring.as_ref().and_then(|mirroring| mirroring.copy.clone()) {
            Some(copy) => read(&Queue::recover(self.queue.name().clone(), self.queue.config().clone(), copy, 0)),
            None => read(&self.queue),
        }
    }

    /// Whether a file of this size consists mostly of removed messages. A mirror assumes so when the size has quadrupled.
    pub(super) fn needs_compaction(&self, min_bytes: u64, file_bytes: u64) -> bool {
        match self.mirroring.as_ref().filter(|mirroring| mirroring.is_mirror()) {
            Some(mirroring) => file_bytes > min_bytes + 4 * mirroring.compacted_bytes,
            None => self.queue.needs_compaction_from(min_bytes, file_bytes),
        }
    }

    pub(super) fn on_compacted(&mut self, file_bytes: usize) {
        self.mirroring.iter_mut().for_each(|mirroring| mirroring.compacted_bytes = file_bytes as u64);
    }
}

/// Reports to a master, which may be this node, that the updates up to the one with `receipt` are stored.
pub(super) fn send_receipt(ctx: &mut Context, queue: QueueId, master: NodeId, receipt: u64) {
    ctx.send(master, PeerMessage::Mirror { queue, message: MirrorMessage::Stored(receipt) });
}

impl ClassicQueues {
    /// Starts an empty mirror. An earlier copy on this node is discarded, as in RabbitMQ.
    pub fn create_mirror(&mut self, ctx: &mut Context, info: Rc<QueueInfo>) {
        let queue = Queue::new(info.declaration.name.clone(), info.config(ctx), ctx.wall());
        let store = info.declaration.durable.then(|| Store::new(ctx, info.id));
        let synchronisation =
            if ctx.home_of(&info).is_some() { Synchronisation::Pending } else { Synchronisation::Halted };
        ctx.emit(synchronisation.event(info.name));
        let mirroring = Some(Mirroring { copy: Some(StoredQueue::default()), synchronisation, ..Mirroring::default() });
        let pending_acceptances = PendingAcceptances::new();
        self.0
            .insert(info.id, ClassicQueue { info, queue, store, state: State::Mirror, mirroring, pending_acceptances });
    }

    pub fn on_mirror_message(&mut self, ctx: &mut Context, from: NodeId, id: QueueId, message: MirrorMessage) {
        let Some(queue) = self.0.get_mut(&id).filter(|queue| queue.mirroring.is_some()) else { return };
        match message {
            MirrorMessage::Update(update) if queue.state == State::Mirror && ctx.home_of(&queue.info) == Some(from) => {
                queue.on_update(ctx, from, update);
            }
            MirrorMessage::Stored(receipt) if incarnation_of(receipt) == ctx.incarnation => {
                queue.mirroring().receipts.get_mut(&from).into_iter().for_each(|latest| *latest = receipt);
                queue.release_confirms(ctx);
            }
            _ => {}
        }
    }

    /// Returns the queues that halt, because this node's mirror is next after the removed master and may not succeed it.
    pub fn refuse_promotions(&self, ctx: &Context, departure: Departure) -> Vec<QueueId> {
        let mut halted = Vec::new();
        for queue in self.0.values().filter(|it| it.state == State::Mirror && ctx.home_of(&it.info) == Some(ctx.id)) {
            let mirroring = queue.mirroring.as_ref().expect("a mirror's queue is mirrored");
            if let Some(key) = mirroring.synchronisation.obstacle(queue.mirror_policy(), departure) {
                ctx.emit_limit(key, queue.info.name, "waits for its master, since no mirror is synchronised".into());
                halted.push(queue.info.id);
            }
        }
        halted
    }

    pub fn update_mirrors(&mut self, ctx: &mut Context) {
        self.0.values_mut().for_each(|queue| queue.update_mirrors(ctx));
    }

    pub fn release_confirms(&mut self, ctx: &mut Context) {
        self.0.values_mut().for_each(|queue| queue.release_confirms(ctx));
    }

    /// The queues that this node has started to serve, except those whose end [`ClassicQueues::stop`] has recorded.
    pub fn names_of_served(&self) -> impl Iterator<Item = trace::Name> {
        let is_served =
            |queue: &&ClassicQueue| queue.mirroring.is_none() || !(queue.is_mirror() || queue.state == State::Stopped);
        self.0.values().filter(is_served).map(|queue| queue.info.name)
    }
}
