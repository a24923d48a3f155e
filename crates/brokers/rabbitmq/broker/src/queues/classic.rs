//! Runs the classic queues whose home is this node.

use std::rc::Rc;

use rabbitmq_definitions::is_mirroring;
use rabbitmq_queue::{ChannelId, Command, Effect, Queue, Reply};
use sorted::Map;
use trace::EventKind;

use super::acceptance::PendingAcceptances;
use super::mirroring::Mirroring;
use super::respond;
use super::store::Store;
use crate::cluster::{Request, Response};
use crate::context::{Context, Internal, NodeId, QueueId};
use crate::metadata::{DeletionReason, QueueInfo, delete_in_background, deletion_reason};
use crate::timers::Timer;

pub struct ClassicQueue {
    pub(super) info: Rc<QueueInfo>,
    pub(super) queue: Queue,
    /// `None` in a transient queue.
    pub(super) store: Option<Store>,
    pub(super) state: State,
    pub(super) mirroring: Option<Mirroring>,
    pub(super) pending_acceptances: PendingAcceptances,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Running,
    /// The queue is a copy of one that another node serves.
    Mirror,
    /// The queue waits for its removal from the metadata.
    Deleting,
    /// The node is shutting down.
    Stopped,
}

impl ClassicQueue {
    pub(super) fn is_mirror(&self) -> bool {
        self.mirroring.as_ref().is_some_and(Mirroring::is_mirror)
    }

    fn apply(&mut self, ctx: &mut Context, command: Command) {
        if self.state == State::Running && self.mirroring.is_some() {
            self.apply_and_mirror(ctx, command);
        } else if self.state == State::Running {
            for effect in self.effects_of(ctx, command) {
                self.execute(ctx, effect);
            }
        }
    }

    pub(super) fn execute(&mut self, ctx: &mut Context, effect: Effect) {
        const HAS_STORE: &str = "only a durable queue writes records";
        let id = self.info.id;
        match effect {
            Effect::Reply { channel, reply } => respond(ctx, id, channel, Response::Reply(reply)),
            Effect::Write(record) => self.store.as_mut().expect(HAS_STORE).append(ctx, &record),
            Effect::ConfirmAfterSync { channel, sequence } => {
                self.store.as_mut().expect(HAS_STORE).confirm_after_write(ctx, channel, sequence);
            }
            Effect::DeadLetter { message, held } => ctx.post(Internal::DeadLetter { source: id, message, held }),
            Effect::Delete(reason) => self.delete(ctx, deletion_reason(reason)),
            Effect::Timer(at) => ctx.set_queue_timer(id, ctx.wall(), at),
            Effect::Event(kind) => drop(ctx.emit(kind)),
        }
    }

    fn delete(&mut self, ctx: &mut Context, reason: DeletionReason) {
        if self.state == State::Running && !ctx.is_stopping {
            self.state = State::Deleting;
            delete_in_background(ctx, self.info.clone(), reason);
        }
    }

    fn on_request(&mut self, ctx: &mut Context, channel: ChannelId, request: Request) {
        let id = self.info.id;
        self.store.iter_mut().for_each(|store| store.on_request(ctx));
        match request {
            Request::Command { receipt, command, .. } => {
                self.apply(ctx, command);
                receipt.into_iter().for_each(|receipt| respond(ctx, id, channel, Response::Applied(receipt)));
            }
            Request::Delete { if_unused, if_empty } => {
                let counts = self.queue.counts();
                respond(ctx, id, channel, Response::Reply(Reply::DeclareOk { counts }));
                if self.info.declaration.check_delete(if_unused, if_empty, counts).is_ok() {
                    self.delete(ctx, DeletionReason::Client);
                }
            }
        }
    }
}

#[derive(Default)]
pub struct ClassicQueues(pub(super) Map<QueueId, ClassicQueue>);

impl ClassicQueues {
    /// Starts a queue that was just declared.
    pub fn create(&mut self, ctx: &mut Context, info: Rc<QueueInfo>) {
        let queue = Queue::new(info.declaration.name.clone(), info.config(ctx), ctx.wall());
        let store = info.declaration.durable.then(|| Store::new(ctx, info.id));
        self.start(ctx, info, queue, store);
    }

    pub(super) fn start(&mut self, ctx: &mut Context, info: Rc<QueueInfo>, queue: Queue, store: Option<Store>) {
        ctx.emit(EventKind::QueueLeaderStarted { queue: info.name, term: 0 });
        ctx.set_queue_timer(info.id, ctx.wall(), queue.next_timer());
        let mirroring = info.is_mirrored().then(Mirroring::default);
        let pending_acceptances = PendingAcceptances::new();
        let mut started = ClassicQueue { info, queue, store, state: State::Running, mirroring, pending_acceptances };
        started.update_mirrors(ctx);
        self.0.insert(started.info.id, started);
    }

    pub fn contains(&self, id: QueueId) -> bool {
        self.0.contains_key(&id)
    }

    pub fn is_running(&self, id: QueueId) -> bool {
        self.0.get(&id).is_some_and(|queue| queue.state == State::Running)
    }

    /// The counts of the queues that this node serves.
    pub fn counts(&self) -> impl Iterator<Item = (QueueId, rabbitmq_queue::Counts)> {
        self.0.iter().filter(|(_, it)| it.state == State::Running).map(|(id, it)| (*id, it.queue.counts()))
    }

    pub fn is_deleting(&self, id: QueueId) -> bool {
        self.0.get(&id).is_some_and(|queue| queue.state == State::Deleting)
    }

    /// Stops a queue, and removes it from the metadata.
    pub fn delete(&mut self, ctx: &mut Context, id: QueueId, reason: DeletionReason) {
        self.0.get_mut(&id).into_iter().for_each(|queue| queue.delete(ctx, reason));
    }

    /// Discards a queue that was removed from the metadata.
    pub fn remove(&mut self, ctx: &mut Context, id: QueueId) {
        let Some(queue) = self.0.remove(&id) else { return };
        ctx.timers.cancel(Timer::Queue(id));
        if !queue.is_mirror() {
            ctx.emit(EventKind::QueueLeaderStopped { queue: queue.info.name });
        }
        queue.store.into_iter().for_each(|store| store.delete(ctx));
    }

    /// Makes all queues refuse further requests.
    pub fn stop(&mut self, ctx: &Context) {
        for queue in self.0.values_mut() {
            // A mirror takes over before this node has ended.
            if queue.state != State::Stopped && queue.mirroring.is_some() && !queue.is_mirror() {
                ctx.emit(EventKind::QueueLeaderStopped { queue: queue.info.name });
            }
            queue.state = State::Stopped;
        }
    }

    pub fn on_request(&mut self, ctx: &mut Context, id: QueueId, channel: ChannelId, request: Request) {
        if let Some(queue) = self.0.get_mut(&id) {
            queue.on_request(ctx, channel, request);
        }
    }

    pub fn apply_policies(&mut self, ctx: &mut Context) {
        for queue in self.0.values_mut() {
            let config = Box::new(queue.info.config(ctx));
            if *config != *queue.queue.config() {
                queue.apply(ctx, Command::Configure { config });
            }
            queue.apply_sync_mode(ctx);
            let info = &queue.info;
            let may_have_mirrors = ctx.nodes().len() > 1 && info.owner.is_none();
            if may_have_mirrors && !info.is_mirrored() && is_mirroring(&info.policy.borrow()) {
                let reason =
                    "`ha-mode` does not add mirrors to an existing queue; set the policy before the declaration";
                ctx.emit(EventKind::RequestRefused { peer: info.name, reason: reason.into() });
            }
        }
    }

    pub fn on_timer(&mut self, ctx: &mut Context, id: QueueId) {
        self.0.get_mut(&id).into_iter().for_each(|queue| queue.apply(ctx, Command::Tick));
    }

    pub fn on_node_down(&mut self, ctx: &mut Context, node: NodeId) {
        self.0.values_mut().for_each(|queue| queue.apply(ctx, Command::NodeDown { node }));
    }

    pub fn memory_bytes(&self, version: crate::config::Version) -> u64 {
        self.0.values().map(|queue| super::memory::resident_bytes(&queue.queue, version)).sum()
    }
}
