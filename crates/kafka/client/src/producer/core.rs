//! The producer's decisions: which batch a record joins, which batches go out, and what their answers mean.
//!
//! Two lists per partition carry the order. `waiting` holds the batches to be sent; `undecided` those that have sequence numbers
//! but no outcome, in sequence order, whether they are on the wire or wait for a retry. A batch that must be retried returns to
//! `waiting` before everything that comes after it in sequence.

use std::collections::VecDeque;
use std::rc::Rc;

use bytes::Bytes;
use host::Time;
use sorted::{Map, Set};
use trace::{EventId, Name, Partition};

use super::batch::{Batch, BatchId, Pending, record_size};
use super::compression_ratio::Ratios;
use super::incomplete::{ROOM_FOR_PARTS, Unsettled};
use super::sequences::{ProducerIdentity, Sequences};
use super::{Outcome, RecordBody};
use crate::config::ProducerConfig;
use crate::network::Sent;
use crate::origin::OriginWriter;

/// How many batches a broker remembers per producer and partition (KAFKA-5494). With more undecided, spread over an old and a new
/// leader, a retry of the first could look like a gap.
const REMEMBERED_BATCHES: usize = 5;

/// A request's number.
pub(crate) type RequestId = u64;

/// What the cluster looks like to the producer.
pub(crate) trait Cluster {
    /// The broker that leads the partition, if one is known.
    fn leader(&self, partition: Partition) -> Option<i32>;
    /// Whether the last answer about the topic did not know it.
    fn is_missing(&self, topic: Name) -> bool;
    /// Whether a request can go to the broker now.
    fn can_send(&self, broker: i32) -> bool;
}

/// A request to be sent. Whoever sends it says how its `sent` cells are filled: see [`ProducerCore::on_the_wire`].
pub(crate) struct ProduceRequestPlan {
    /// Its number.
    pub(crate) id: RequestId,
    /// To whom.
    pub(crate) broker: i32,
    /// Partitions and batches.
    pub(crate) batches: Vec<(Partition, Bytes)>,
    /// The last event that made it go out.
    pub(crate) cause: EventId,
}

/// The fate of a batch's records, for the shell to report.
pub(crate) struct Decided {
    /// Their partition.
    pub(crate) partition: Partition,
    /// The records, in order.
    pub(crate) records: Vec<Pending>,
    /// What became of the first. The others have the next offsets, if it has one.
    pub(crate) outcome: Outcome,
    /// The event that decided it.
    pub(crate) cause: EventId,
}

impl Decided {
    /// Each record with its own outcome.
    #[inline]
    pub(crate) fn into_outcomes(self) -> impl Iterator<Item = (Pending, Outcome)> {
        self.records.into_iter().zip(0..).map(move |(record, delta)| match self.outcome {
            Outcome::Acked { offset: first @ 0.. } => (record, Outcome::Acked { offset: first + delta }),
            outcome => (record, outcome),
        })
    }
}

/// What came of an answer or its lack.
#[derive(Default)]
pub(crate) struct Effects {
    /// Batches decided.
    pub(crate) decided: Vec<Decided>,
    /// The event that shows the metadata to be old.
    pub(crate) stale_metadata: Option<EventId>,
}

/// What the sender must know before it sends.
pub(crate) struct Outlook {
    /// Brokers that lead a partition with a batch due: connections to have.
    pub(crate) wanted: Map<i32, EventId>,
    /// Whether a batch is due in a partition without a known leader.
    pub(crate) waits_for_leader: bool,
    /// When something becomes due by itself: a linger or backoff ends, a delivery times out.
    pub(crate) next_wakeup: Time,
}

/// A record was taken.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Taken {
    /// The batch that it is in.
    pub(crate) batch: BatchId,
    /// Whether the sender should look: a batch was begun or filled.
    pub(crate) wake_sender: bool,
    /// Bytes that it added.
    pub(crate) size: usize,
}

/// A record was not taken.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum NotTaken {
    /// `buffer.memory` is used up for now.
    NoRoom,
    /// It takes this many bytes and can never be sent.
    TooLarge(usize),
}

pub(super) struct Queue {
    pub(super) partition: Partition,
    pub(super) waiting: VecDeque<BatchId>,
    pub(super) undecided: Vec<BatchId>,
    /// Batches in requests without an answer, also those given up meanwhile.
    pub(super) on_the_wire: usize,
    pub(super) sequences: Sequences,
    /// The last batch, until it is full or sent, and the end of its `linger.ms`. The sender looks at every queue whenever it wakes up.
    lingering: Option<(BatchId, Time)>,
}

impl Queue {
    /// Whether its first batch still takes records.
    fn lingers_alone(&self) -> bool {
        self.lingering.is_some() && self.waiting.len() == 1
    }

    /// The batch takes no more records.
    fn close(&mut self, id: BatchId) {
        self.lingering.take_if(|(lingering, _)| *lingering == id);
    }
}

/// What becomes of the batches that may be in the log when their partition gets new sequence numbers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum InDoubt {
    /// They are reported as unknown.
    GivenUp,
    /// The leader refused a sequence number, which Java's producer takes for proof that the batch is not there (KIP-360, KAFKA-14034).
    SentAgain,
}

/// See the module.
pub(crate) struct ProducerCore {
    pub(super) config: Rc<ProducerConfig>,
    pub(super) queues: Vec<Queue>,
    /// Their places, by topic and index.
    places: Map<Name, Vec<Option<usize>>>,
    /// Every batch without an outcome. Ids grow with time, so the first is the oldest.
    pub(super) batches: Unsettled<Batch>,
    next_batch: BatchId,
    pub(super) ratios: Ratios,
    pub(super) requests: Map<RequestId, Vec<(usize, BatchId)>>,
    next_request: RequestId,
    pub(super) free_memory: usize,
    records: usize,
    pub(super) identity: Option<ProducerIdentity>,
    /// Partitions whose undecided batches get new numbers under the next epoch.
    pub(super) to_renumber: Map<usize, InDoubt>,
    /// Where the next drain begins, so that no partition starves behind others (as in Kafka).
    next_queue: usize,
    /// The partitions that are in the open transaction; none without a `transactional.id`.
    pub(super) enlisted: Option<Set<Partition>>,
    /// Everything goes out at once: somebody flushes, waits for room or closes.
    pub(crate) in_a_hurry: bool,
    pub(super) origins: OriginWriter,
    /// The attempt of a batch until [`ProducerCore::on_the_wire`] gives it its own.
    unsent: Sent,
}

impl ProducerCore {
    pub(crate) fn new(config: Rc<ProducerConfig>, client: Name) -> ProducerCore {
        ProducerCore {
            free_memory: config.buffer_memory,
            enlisted: config.transactional_id.map(|_| Set::new()),
            config,
            queues: Vec::new(),
            places: Map::new(),
            batches: Unsettled::new(),
            next_batch: 0,
            ratios: Ratios::default(),
            requests: Map::new(),
            next_request: 0,
            records: 0,
            identity: None,
            to_renumber: Map::new(),
            next_queue: 0,
            in_a_hurry: false,
            origins: OriginWriter::new(client),
            unsent: Sent::default(),
        }
    }

    /// Records without an outcome.
    pub(crate) fn records(&self) -> usize {
        self.records
    }

    /// The number that the next batch will have: all batches so far are below it.
    pub(crate) fn next_batch(&self) -> BatchId {
        self.next_batch
    }

    /// Whether all batches below this number have their outcome.
    pub(crate) fn all_decided_below(&self, batch: BatchId) -> bool {
        self.batches.oldest().is_none_or(|(oldest, _)| oldest >= batch)
    }

    /// Puts a record into its partition's last batch, or a new one.
    ///
    /// # Errors
    /// See [`NotTaken`]; nothing has changed then, and `pending` comes back.
    pub(crate) fn append(
        &mut self,
        now: Time,
        wall: i64,
        partition: Partition,
        record: &RecordBody,
        pending: Pending,
    ) -> Result<Taken, (NotTaken, Pending)> {
        let size = record_size(record, &self.origins);
        let place = self.queue(partition);
        let last = self.queues[place].lingering.map(|(id, _)| (id, self.batches.get_mut(&id).expect("it is open")));
        let (id, batch) = match last.filter(|(_, batch)| batch.has_room(size)) {
            Some(last) => last,
            None => match self.begin_batch(place, size, now) {
                Ok(id) => (id, self.batches.get_mut(&id).expect("it was begun")),
                Err(error) => return Err((error, pending)),
            },
        };
        let is_first = batch.records.is_empty();
        batch.append(record, pending, wall, &mut self.origins);
        self.records += 1;
        let is_full = batch.is_full();
        if is_full {
            self.queues[place].close(id);
        }
        Ok(Taken { batch: id, wake_sender: is_full || is_first, size })
    }

    /// The event of a record just appended: why its batch goes out.
    pub(crate) fn appended_because(&mut self, batch: BatchId, cause: EventId) {
        if let Some(batch) = self.batches.get_mut(&batch) {
            batch.cause = batch.cause.max(cause);
        }
    }

    fn queue(&mut self, partition: Partition) -> usize {
        let known = self.places.get(&partition.topic).and_then(|places| *places.get(partition.index as usize)?);
        known.unwrap_or_else(|| self.add_queue(partition))
    }

    #[cold]
    fn add_queue(&mut self, partition: Partition) -> usize {
        let (place, index) = (self.queues.len(), usize::try_from(partition.index).expect("a partition was chosen"));
        let places = self.places.entry(partition.topic).or_default();
        places.resize(places.len().max(index + 1), None);
        places[index] = Some(place);
        self.queues.push(Queue {
            partition,
            waiting: VecDeque::new(),
            undecided: Vec::new(),
            on_the_wire: 0,
            sequences: Sequences::NEW,
            lingering: None,
        });
        place
    }

    #[inline(never)]
    fn begin_batch(&mut self, queue: usize, size: usize, now: Time) -> Result<BatchId, NotTaken> {
        let reserved = self.config.batch_size.max(size + wire::batch::HEADER_LENGTH);
        if size > self.config.max_request_size || reserved > self.config.buffer_memory {
            return Err(NotTaken::TooLarge(size));
        }
        if reserved > self.free_memory {
            return Err(NotTaken::NoRoom);
        }
        self.free_memory -= reserved;
        let id = self.next_batch;
        self.next_batch += ROOM_FOR_PARTS;
        let factor = self.ratios.factor(self.queues[queue].partition.topic);
        self.batches.insert(id, Batch::new(queue, reserved, now, self.config.compression, factor));
        self.queues[queue].waiting.push_back(id);
        self.queues[queue].lingering = Some((id, now + self.config.linger));
        Ok(id)
    }

    /// Whether a producer id must be asked for.
    pub(crate) fn needs_identity(&self) -> bool {
        self.config.enable_idempotence && self.identity.is_none()
    }

    /// A producer id was given.
    pub(crate) fn identify(&mut self, identity: ProducerIdentity) -> Effects {
        self.identity = Some(identity);
        self.renumber(identity)
    }

    /// Settles sequence gaps before anything is sent. Returns the new identity if the epoch was bumped.
    ///
    /// An idempotent producer without a transactional id bumps by itself, as Kafka's does: nobody else has its id (KIP-360).
    pub(crate) fn bump_epoch_if_needed(&mut self) -> Option<(ProducerIdentity, Effects)> {
        // Only the coordinator may give a transactional producer another epoch.
        let current = self.identity.filter(|_| self.enlisted.is_none())?;
        for (place, queue) in self.queues.iter_mut().enumerate() {
            if queue.undecided.is_empty() && !queue.sequences.settle() {
                self.to_renumber.entry(place).or_insert(InDoubt::GivenUp);
            }
        }
        if !self.to_renumber.keys().any(|place| self.queues[*place].on_the_wire == 0) {
            return None;
        }
        let Some(epoch) = current.epoch.checked_add(1) else {
            // Epochs are used up: another id, and `identify` renumbers.
            self.identity = None;
            return None;
        };
        let bumped = ProducerIdentity { epoch, ..current };
        self.identity = Some(bumped);
        Some((bumped, self.renumber(bumped)))
    }

    /// Numbers the undecided batches of the partitions that asked for it from 0 again, once all their answers are in.
    ///
    /// A batch in doubt may be in the log already. Sent again under a new number, it is there twice: no broker could tell.
    fn renumber(&mut self, identity: ProducerIdentity) -> Effects {
        let mut effects = Effects::default();
        for (place, in_doubt) in std::mem::take(&mut self.to_renumber) {
            if self.queues[place].on_the_wire > 0 {
                self.to_renumber.insert(place, in_doubt);
                continue;
            }
            let sent_again = in_doubt == InDoubt::SentAgain && self.config.flaws.resends_in_doubt;
            for id in self.queues[place].undecided.clone() {
                let (doubt, cause) = (self.batches[&id].doubt, self.batches[&id].cause);
                if let Some(doubt) = doubt.filter(|_| !sent_again) {
                    let error = Name::new("IN_DOUBT_AT_EPOCH_BUMP");
                    self.decide(id, Outcome::Unknown { error }, doubt.max(cause), &mut effects);
                }
            }
            let queue = &mut self.queues[place];
            queue.sequences.start_over(identity);
            for id in &queue.undecided {
                let batch = self.batches.get_mut(id).expect("undecided batches exist");
                let numbers = queue.sequences.assign(batch.count());
                batch.renumber(numbers);
            }
        }
        effects
    }

    /// A transactional producer has this identity from here on, and nothing is undecided: all sequence numbers begin again.
    pub(crate) fn begin_as(&mut self, identity: ProducerIdentity) {
        self.identity = Some(identity);
        self.to_renumber.clear();
        for queue in &mut self.queues {
            assert!(queue.undecided.is_empty(), "an epoch begins after all of the last one is decided");
            queue.sequences.start_over(identity);
        }
    }

    /// The flaw `reuses_lost_sequences`.
    pub(crate) fn reuse_lost_sequences(&mut self) {
        self.to_renumber.clear();
        self.queues.iter_mut().for_each(|queue| queue.sequences.reuse_lost());
    }

    /// Whether some partition may lack sequence numbers that were given out.
    pub(crate) fn has_gaps(&self) -> bool {
        !self.to_renumber.is_empty() || self.queues.iter().any(|queue| queue.sequences.unresolved().is_some())
    }

    /// The partitions with something to send that are not in the transaction yet.
    pub(crate) fn unlisted(&self) -> Set<Partition> {
        let Some(enlisted) = &self.enlisted else { return Set::new() };
        let waiting = self.queues.iter().filter(|queue| !queue.waiting.is_empty()).map(|queue| queue.partition);
        waiting.filter(|partition| !enlisted.contains(partition)).collect()
    }

    /// The transaction has these partitions.
    pub(crate) fn enlist(&mut self, partitions: Set<Partition>) {
        self.enlisted.get_or_insert_default().extend(partitions);
    }

    /// The transaction has ended.
    pub(crate) fn forget_partitions(&mut self) {
        self.enlisted.get_or_insert_default().clear();
    }

    /// The flaw `metadata_blip_resets_sequences`: with the topic, its partitions' sequence numbers are forgotten.
    pub(crate) fn forget_missing(&mut self, cluster: &dyn Cluster) {
        let idle = self.queues.iter_mut().filter(|queue| queue.undecided.is_empty());
        for queue in idle.filter(|queue| cluster.is_missing(queue.partition.topic)) {
            queue.sequences = Sequences::NEW;
        }
    }

    /// The next request that can go out, if any. Call it until there is none.
    pub(crate) fn drain(&mut self, now: Time, cluster: &dyn Cluster) -> Option<ProduceRequestPlan> {
        let mut chosen: Option<i32> = None;
        let (mut picked, mut bytes, mut cause, mut size) = (Vec::new(), Vec::new(), EventId::ROOT, 0);
        let count = self.queues.len();
        for step in 0..count {
            let place = (self.next_queue + step) % count;
            let Some((id, batch)) = self.sendable(place, now) else { continue };
            let batch_size = batch.size();
            let Some(broker) = cluster.leader(self.queues[place].partition) else { continue };
            if chosen.is_some_and(|chosen| chosen != broker) || (chosen.is_none() && !cluster.can_send(broker)) {
                continue;
            }
            if chosen.is_some() && size + batch_size > self.config.max_request_size {
                continue;
            }
            chosen = Some(broker);
            size += batch_size;
            let batch = self.take(place, id);
            cause = cause.max(batch.cause);
            let (partition, is_transactional) = (self.queues[place].partition, self.enlisted.is_some());
            let (closed, ratio) = self.batches.get_mut(&id).expect("taken").close(is_transactional);
            if let Some(ratio) = ratio {
                self.ratios.learn(partition.topic, ratio);
            }
            bytes.push((partition, closed));
            picked.push((place, id));
        }
        let broker = chosen?;
        self.next_queue = (picked[0].0 + 1) % count;
        let id = self.next_request;
        self.next_request += 1;
        self.requests.insert(id, picked);
        Some(ProduceRequestPlan { id, broker, batches: bytes, cause })
    }

    /// A request was handed to the network; `sent` tells whether the kernel has it.
    pub(crate) fn on_the_wire(&mut self, request: RequestId, sent: &Sent) {
        for (_, id) in self.requests.get(&request).into_iter().flatten() {
            if let Some(batch) = self.batches.get_mut(id) {
                batch.attempt = Some(sent.clone());
            }
        }
    }

    /// Takes a batch out of `waiting`, with sequence numbers.
    fn take(&mut self, place: usize, id: BatchId) -> &Batch {
        let queue = &mut self.queues[place];
        let first = queue.waiting.pop_front();
        assert_eq!(first, Some(id), "only the first batch of a partition is sent");
        queue.close(id);
        queue.on_the_wire += 1;
        let batch = self.batches.get_mut(&id).expect("waiting batches exist");
        if let Some(identity) = self.identity
            && batch.place.is_none()
        {
            if queue.sequences.is_stale(identity) {
                assert!(queue.undecided.is_empty(), "an epoch begins after all of the last one is decided");
                queue.sequences.start_over(identity);
            }
            batch.place = Some(queue.sequences.assign(batch.count()));
            queue.undecided.push(id);
        }
        batch.attempt = Some(self.unsent.clone());
        batch
    }

    /// The partition's first batch, if it may go out now.
    fn sendable(&self, place: usize, now: Time) -> Option<(BatchId, &Batch)> {
        self.due(place).filter(|due| *due <= now).and_then(|_| self.first_unblocked(place))
    }

    fn first_unblocked(&self, place: usize) -> Option<(BatchId, &Batch)> {
        let id = *self.queues[place].waiting.front()?;
        let batch = &self.batches[&id];
        self.is_unblocked(place, batch.place.map(|_| id)).then_some((id, batch))
    }

    /// Whether order and sequence numbers allow to send a partition's first batch. `numbered` is that batch, if it has sequence numbers.
    fn is_unblocked(&self, place: usize, numbered: Option<BatchId>) -> bool {
        let queue = &self.queues[place];
        let is_muted = self.config.max_in_flight == 1 && queue.on_the_wire > 0;
        // Within a transaction nothing is numbered again. What has a number is sent, so that a broker decides it.
        let awaits_numbers = self.to_renumber.contains_key(&place) && (self.enlisted.is_none() || numbered.is_none());
        if is_muted || self.needs_identity() || awaits_numbers {
            return false;
        }
        if self.enlisted.as_ref().is_some_and(|enlisted| !enlisted.contains(&queue.partition)) {
            return false;
        }
        let Some(identity) = self.identity else { return true };
        if let Some(id) = numbered {
            // A retry goes when everything before it in sequence is decided: one at a time.
            queue.undecided.first() == Some(&id)
        } else {
            // Nothing new while numbers of another epoch are undecided, or the fate of earlier numbers is unknown.
            let is_stale = queue.sequences.is_stale(identity) && !queue.undecided.is_empty();
            // A broker that knows nothing of a producer takes any first number, so that a second batch could overtake a first
            // one that was refused: the first of all goes alone.
            let window = if queue.sequences.has_begun() { REMEMBERED_BATCHES } else { 1 };
            let fits_window = queue.undecided.len() < window;
            !is_stale && fits_window && queue.sequences.unresolved().is_none()
        }
    }

    /// When a partition's first batch goes out, if the cluster lets it.
    #[inline(always)]
    fn due(&self, place: usize) -> Option<Time> {
        let queue = &self.queues[place];
        if let Some((_, until)) = queue.lingering.filter(|_| queue.lingers_alone()) {
            return Some(if self.in_a_hurry { Time::ZERO } else { until });
        }
        let first = &self.batches[queue.waiting.front()?];
        Some(if first.retries > 0 { first.not_before } else { Time::ZERO })
    }

    /// Looks at every partition's first batch.
    pub(crate) fn outlook(&self, now: Time, cluster: &dyn Cluster) -> Outlook {
        let expiry = self.batches.oldest().map(|(_, batch)| batch.created + self.config.delivery_timeout);
        let next_wakeup = expiry.unwrap_or(Time::NEVER);
        let mut outlook = Outlook { wanted: Map::new(), waits_for_leader: false, next_wakeup };
        for (place, queue) in self.queues.iter().enumerate() {
            let Some(due) = self.due(place).filter(|due| *due <= now || *due < outlook.next_wakeup) else { continue };
            // Most batches linger, and there is no need to look at those.
            if due > now && queue.lingers_alone() {
                if self.is_unblocked(place, None) {
                    outlook.next_wakeup = due;
                }
                continue;
            }
            let Some((_, batch)) = self.first_unblocked(place) else { continue };
            if due > now {
                outlook.next_wakeup = due;
            } else if let Some(broker) = cluster.leader(queue.partition) {
                let cause = outlook.wanted.entry(broker).or_insert(EventId::ROOT);
                *cause = batch.cause.max(*cause);
            } else {
                outlook.waits_for_leader = true;
            }
        }
        outlook
    }

    /// Takes a batch out of everything and decides its records.
    pub(super) fn decide(&mut self, id: BatchId, outcome: Outcome, cause: EventId, effects: &mut Effects) {
        let batch = self.batches.remove(&id).expect("a batch is decided once");
        let queue = &mut self.queues[batch.queue];
        queue.close(id);
        queue.waiting.retain(|waiting| *waiting != id);
        queue.undecided.retain(|undecided| *undecided != id);
        if batch.retries == 0 || !self.config.flaws.leaks_buffer_memory {
            self.free_memory += batch.reserved;
        }
        assert!(self.free_memory <= self.config.buffer_memory, "more memory returned than taken");
        self.records -= batch.records.len();
        effects.decided.push(Decided { partition: queue.partition, records: batch.records, outcome, cause });
    }
}
