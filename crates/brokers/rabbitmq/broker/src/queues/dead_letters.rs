//! Routes the dead letters of this node's queues.
//!
//! At-most-once dead letters are published without confirms. For at-least-once ones, each quorum queue's leader has a
//! worker that publishes with confirms, like RabbitMQ's `rabbit_fifo_dlx_worker`.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use host::Time;
use rabbitmq_queue::{Command, Message};

use crate::client::Notice;
use crate::context::{ChannelKey, QueueId};
use crate::metadata::{QueueInfo, trace_name};
use crate::node::Node;
use crate::timers::Timer;

/// The time without a confirm after which a worker at its prefetch counts as stalled, and not merely busy.
const STALL_TIME: Duration = Duration::from_secs(1);

/// A dead letter that its queue holds.
struct Letter {
    message: Message,
    /// The targets that have not responded yet, and those that have not confirmed.
    awaited: sorted::Set<QueueId>,
    missing: sorted::Set<QueueId>,
    confirmed: sorted::Set<QueueId>,
    /// Whether the letter was first published after the retry timer was set. The timer then skips it once.
    is_recent: bool,
}

struct Worker {
    channel: ChannelKey,
    /// By their entry in the source queue, which is also the tag of their confirms.
    letters: BTreeMap<u64, Letter>,
    /// The letters beyond the worker's prefetch, with their entries.
    waiting: VecDeque<(u64, Message)>,
    /// The time at which the worker took its latest letter; `None` once a stall has been recorded.
    took_letter_at: Option<Time>,
}

/// The workers by their source queue.
#[derive(Default)]
pub struct DeadLetterWorkers {
    workers: BTreeMap<QueueId, Worker>,
    sources: BTreeMap<ChannelKey, QueueId>,
}

impl Node {
    pub fn on_dead_letter(&mut self, source: QueueId, message: Message, held: Option<u64>) {
        let Some(entry) = held else {
            for target in self.dead_letter_targets(source, &message) {
                self.clients.publish_untracked(&mut self.ctx, &target, message.clone());
            }
            return;
        };
        let DeadLetterWorkers { workers, sources } = &mut self.dead_letters;
        let worker = workers.entry(source).or_insert_with(|| Worker {
            channel: self.ctx.next_id(),
            letters: BTreeMap::new(),
            waiting: VecDeque::new(),
            took_letter_at: None,
        });
        sources.insert(worker.channel, source);
        worker.waiting.push_back((entry, message));
        self.take_waiting_letters(source);
    }

    /// Publishes waiting letters as far as the prefetch allows, and records a stall that keeps the others waiting.
    fn take_waiting_letters(&mut self, source: QueueId) {
        let prefetch = self.ctx.settings().dead_letter_worker_consumer_prefetch;
        while let Some(worker) = self.dead_letters.workers.get_mut(&source)
            && let Some((entry, message)) = worker.waiting.pop_front_if(|_| worker.letters.len() < prefetch)
        {
            let (awaited, missing, confirmed) = Default::default();
            worker.letters.insert(entry, Letter { message, awaited, missing, confirmed, is_recent: true });
            worker.took_letter_at = Some(self.ctx.now);
            self.publish_letter(source, entry);
        }
        let Some(worker) = self.dead_letters.workers.get_mut(&source).filter(|it| !it.waiting.is_empty()) else {
            return;
        };
        let are_all_refused = worker.letters.values().all(|letter| letter.awaited.is_empty());
        if worker.took_letter_at.take_if(|at| are_all_refused || self.ctx.now.since(*at) > STALL_TIME).is_some()
            && let Some(queue) = self.metadata.queue(source)
        {
            let text = format!("forwards no dead letters to any target while {prefetch} are unconfirmed");
            self.ctx.emit_limit("dead_letter_worker_consumer_prefetch", queue.name, text);
        }
    }

    fn dead_letter_targets(&mut self, source: QueueId, message: &Message) -> Vec<Rc<QueueInfo>> {
        let Some(source) = self.metadata.queue(source) else { return Vec::new() };
        let vhost = &source.declaration.name.vhost;
        let targets = self.metadata.route(&mut self.ctx, vhost, message, message.properties().headers.as_ref());
        if targets.is_empty() {
            self.ctx.emit_refused(trace_name(vhost, message.exchange()), message, "unroutable");
        }
        let (cycles, targets): (Vec<_>, _) =
            targets.into_iter().cloned().partition(|target| message.is_cycle(&target.declaration.name.name));
        cycles.iter().for_each(|target| self.ctx.emit_refused(target.name, message, "cycle"));
        targets
    }

    /// Publishes a held letter to each target that has neither confirmed it nor may still do so.
    fn publish_letter(&mut self, source: QueueId, entry: u64) {
        let message = self.dead_letters.workers[&source].letters[&entry].message.clone();
        let targets = self.dead_letter_targets(source, &message);
        let worker = self.dead_letters.workers.get_mut(&source).expect("the letter's worker exists");
        let letter = worker.letters.get_mut(&entry).expect("the letter exists");
        letter.is_recent &= !targets.is_empty();
        letter.missing = targets.iter().map(|target| target.id).filter(|id| !letter.confirmed.contains(id)).collect();
        for target in targets.iter().filter(|target| letter.missing.contains(&target.id)) {
            if letter.awaited.insert(target.id) {
                self.clients.publish(&mut self.ctx, worker.channel, target, message.clone(), Some(entry));
            }
        }
        let timeout = self.ctx.settings().dead_letter_worker_publisher_confirm_timeout;
        self.ctx.ensure_timer(Timer::DeadLetterRetry(source), timeout);
        self.release_if_confirmed(source, entry);
    }

    fn release_if_confirmed(&mut self, source: QueueId, entry: u64) {
        let letters = &mut self.dead_letters.workers.get_mut(&source).expect("the letter's worker exists").letters;
        if letters[&entry].missing.is_empty() && !letters[&entry].confirmed.is_empty() {
            letters.remove(&entry);
            if letters.is_empty() {
                self.ctx.timers.cancel(Timer::DeadLetterRetry(source));
            }
            self.quorum.propose(&mut self.ctx, source, Command::ReleaseDeadLetters { entries: vec![entry] });
        }
    }

    /// Handles a notice for `channel`, if that is a worker.
    pub fn on_worker_notice(&mut self, channel: ChannelKey, target: QueueId, notice: &Notice) {
        let (Some(&source), &Notice::Published { tag: entry, is_confirmed }) =
            (self.dead_letters.sources.get(&channel), notice)
        else {
            return;
        };
        let worker = self.dead_letters.workers.get_mut(&source).expect("a source has a worker");
        let Some(letter) = worker.letters.get_mut(&entry) else { return };
        letter.awaited.remove(&target);
        // The confirm of a deleted target does not count.
        if is_confirmed && self.metadata.queue(target).is_some() {
            letter.missing.remove(&target);
            letter.confirmed.insert(target);
            self.release_if_confirmed(source, entry);
        }
        self.take_waiting_letters(source);
    }

    pub fn on_dead_letter_retry(&mut self, source: QueueId) {
        let Some(worker) = self.dead_letters.workers.get_mut(&source) else { return };
        let letters = worker.letters.iter_mut();
        let due: Vec<_> =
            letters.filter_map(|(entry, it)| (!std::mem::take(&mut it.is_recent)).then_some(*entry)).collect();
        let timeout = self.ctx.settings().dead_letter_worker_publisher_confirm_timeout;
        self.ctx.set_timer(Timer::DeadLetterRetry(source), timeout);
        due.into_iter().for_each(|entry| self.publish_letter(source, entry));
        self.take_waiting_letters(source);
    }

    /// Ends a queue's worker. The next leader publishes the held letters again.
    pub fn stop_dead_letter_worker(&mut self, source: QueueId) {
        if let Some(worker) = self.dead_letters.workers.remove(&source) {
            self.dead_letters.sources.remove(&worker.channel);
            self.ctx.timers.cancel(Timer::DeadLetterRetry(source));
            self.clients.close_channel(&mut self.ctx, worker.channel);
        }
    }
}
