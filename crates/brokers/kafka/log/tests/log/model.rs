//! Compares the log with a model, a plain list of batches, across crashes and power losses.

use bytes::Bytes;
use host::Disk;
use host::sim::Keep;
use log::{AppendOutcome, AppendedBatch, EpochCache, Flush, Log, LogConfig, ProducerStates};
use proptest::prelude::*;
use wire::batch::BatchBuilder;

use crate::support::*;

#[derive(Clone, Debug)]
enum Step {
    /// A client produces a batch. Producer 0 is not idempotent.
    Produce {
        producer: i64,
        records: usize,
    },
    /// The producer resends one of its retained batches.
    Retry {
        producer: i64,
        batches_ago: usize,
    },
    /// This replica becomes the leader of a new epoch, in which it may or may not append.
    Elect,
    /// The replica follows a leader with a shorter log, and truncates to the chosen offset.
    Truncate {
        position: prop::sample::Index,
    },
    /// The replica follows a leader whose log starts beyond this log's end.
    TruncateFully {
        gap: i64,
    },
    Flush,
    FlushIfDue,
    /// A background flush starts.
    BeginFlush,
    /// The background flush completes, unless a restart came first.
    EndFlush,
    /// The recovery point is written to its checkpoint file.
    Checkpoint,
    /// All records are committed, and retention deletes the segments below the chosen offset.
    Retain {
        position: prop::sample::Index,
    },
    Crash,
    PowerLoss,
    Shutdown {
        power_loss: bool,
    },
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        12 => (0i64..4, 1usize..12).prop_map(|(producer, records)| Step::Produce { producer, records }),
        2 => (1i64..4, 0usize..5).prop_map(|(producer, batches_ago)| Step::Retry { producer, batches_ago }),
        2 => Just(Step::Elect),
        2 => any::<prop::sample::Index>().prop_map(|position| Step::Truncate { position }),
        1 => (0i64..30).prop_map(|gap| Step::TruncateFully { gap }),
        3 => Just(Step::Flush),
        3 => Just(Step::FlushIfDue),
        2 => Just(Step::BeginFlush),
        2 => Just(Step::EndFlush),
        2 => Just(Step::Checkpoint),
        2 => any::<prop::sample::Index>().prop_map(|position| Step::Retain { position }),
        1 => Just(Step::Crash),
        3 => Just(Step::PowerLoss),
        1 => any::<bool>().prop_map(|power_loss| Step::Shutdown { power_loss }),
    ]
}

/// The expected state of the log.
struct Model {
    /// All batches since the last full truncation, including those that retention deleted.
    batches: Vec<AppendedBatch>,
    /// The log start offset.
    start: i64,
    end: i64,
    /// All records below this offset are durable.
    flushed: i64,
    /// Whether a power loss may still undo a truncation.
    truncation_unsynced: bool,
    /// All batches ever appended.
    history: Vec<AppendedBatch>,
    epoch: i32,
    /// The content of the recovery-point checkpoint.
    checkpoint: i64,
    last_value: u64,
}

struct Run {
    machine: Machine,
    disk: Disk,
    log: Log,
    flush: Option<Flush>,
    model: Model,
}

impl Run {
    async fn start(machine: Machine) -> Run {
        let disk = machine.start().await;
        let log = open(&disk, config());
        let model = Model {
            batches: Vec::new(),
            start: 0,
            end: 0,
            flushed: 0,
            truncation_unsynced: false,
            history: Vec::new(),
            epoch: 0,
            checkpoint: 0,
            last_value: 0,
        };
        Run { machine, disk, log, flush: None, model }
    }

    async fn step(&mut self, step: &Step) {
        match step {
            Step::Produce { producer, records } => self.produce(*producer, *records),
            Step::Retry { producer, batches_ago } => self.retry(*producer, *batches_ago),
            Step::Elect => {
                self.model.epoch += 1;
                self.log.start_epoch(self.model.epoch).unwrap();
            }
            Step::Truncate { position } => self.truncate(self.offset(position)),
            Step::TruncateFully { gap } => self.truncate_fully(*gap).await,
            Step::Flush => self.flush_all().await,
            Step::FlushIfDue => {
                let flush = self.log.begin_due_flush(NOW_MS);
                self.end_flush(flush).await;
            }
            Step::BeginFlush => self.flush = Some(self.log.begin_flush()),
            Step::EndFlush => {
                let flush = self.flush.take();
                self.end_flush(flush).await;
            }
            Step::Checkpoint => self.model.checkpoint = self.log.recovery_point(),
            Step::Retain { position } => {
                self.log.set_high_watermark(self.model.end);
                let offset = self.offset(position);
                let start = self.log.delete_segments_before(offset).unwrap();
                assert!(start <= offset.max(self.model.start));
                self.model.start = start;
            }
            Step::Crash => {
                self.disk = self.machine.crash().await;
                self.reopen(false);
                self.assert_unchanged();
            }
            Step::PowerLoss => {
                self.disk = self.machine.lose_power(Keep::Random).await;
                self.reopen(false);
                self.assert_valid_after_power_loss();
            }
            Step::Shutdown { power_loss } => {
                self.log.close().unwrap();
                self.flush_all().await;
                self.model.checkpoint = self.log.recovery_point();
                self.disk =
                    if *power_loss { self.machine.lose_power(Keep::Random).await } else { self.machine.crash().await };
                self.reopen(true);
                self.assert_unchanged();
            }
        }
        assert_eq!((self.log.start_offset(), self.log.end_offset()), (self.model.start, self.model.end));
        assert!(
            self.log.recovery_point() <= self.model.flushed.max(self.model.start),
            "the recovery point is beyond the flushed offset"
        );
    }

    fn produce(&mut self, producer: i64, records: usize) {
        let state = self.log.producers().get(producer);
        let sequence = state.map_or(0, |state| state.last_sequence() + 1);
        self.model.last_value += 1;
        let bytes = unique_batch(producer, sequence, records, self.model.last_value);
        let appended = self.log.append_as_leader(bytes, self.model.epoch, NOW_MS).unwrap();
        let AppendOutcome::New(batch) = appended else { panic!("expected a new batch: {appended:?}") };
        assert_eq!(batch.base_offset, self.model.end);
        self.model.end = batch.next_offset();
        self.model.batches.push(batch);
        self.model.history.push(batch);
    }

    fn retry(&mut self, producer: i64, batches_ago: usize) {
        let state = self.log.producers().get(producer);
        let Some(old) = state.and_then(|state| state.batches().iter().rev().nth(batches_ago)).copied() else { return };
        let records = (old.last_offset - old.base_offset + 1) as usize;
        let bytes = unique_batch(producer, old.first_sequence, records, 0);
        let appended = self.log.append_as_leader(bytes, self.model.epoch, NOW_MS).unwrap();
        assert!(matches!(appended, AppendOutcome::Duplicate { .. }));
        assert_eq!((appended.base_offset(), appended.last_offset()), (old.base_offset, old.last_offset));
    }

    fn offset(&self, position: &prop::sample::Index) -> i64 {
        self.model.start + position.index((self.model.end - self.model.start + 1) as usize) as i64
    }

    fn truncate(&mut self, offset: i64) {
        self.log.truncate_to(offset).unwrap();
        if offset < self.model.end {
            self.model.batches.retain(|batch| batch.last_offset < offset);
            self.model.end = self.model.batches.last().map_or(self.model.start, AppendedBatch::next_offset);
            self.model.end = self.model.end.max(self.model.start);
            self.model.truncation_unsynced = true;
        }
        self.model.flushed = self.model.flushed.min(self.model.end);
        // The broker must checkpoint after a truncation, as Kafka's `LogManager.truncateTo` does.
        self.model.checkpoint = self.log.recovery_point();
        // The records that replace the truncated ones come from a leader with a higher epoch.
        self.model.epoch += 1;
    }

    async fn truncate_fully(&mut self, gap: i64) {
        let offset = self.model.end + gap;
        self.log.truncate_fully_and_start_at(offset).unwrap();
        self.model.batches.clear();
        (self.model.start, self.model.end) = (offset, offset);
        self.model.epoch += 1;
        self.model.checkpoint = self.log.recovery_point();
        // Without this, a power loss may bring back any part of the old log.
        self.flush_all().await;
    }

    async fn flush_all(&mut self) {
        flush(&mut self.log).await;
        assert_eq!(self.log.recovery_point(), self.model.end);
        self.model.flushed = self.model.end;
        self.model.truncation_unsynced = false;
    }

    async fn end_flush(&mut self, flush: Option<Flush>) {
        if let Some(flush) = flush {
            let flushed = flush.run().await.unwrap();
            self.log.finish_flush(flushed, NOW_MS);
            self.model.flushed = self.model.flushed.max(self.log.recovery_point());
        }
    }

    fn reopen(&mut self, clean: bool) {
        self.flush = None;
        self.log = reopen(&self.disk, config(), clean, self.model.checkpoint);
        self.assert_derived_state();
    }

    /// Asserts that the epoch cache and the producer state match the log's batches, and that the scanner finds the same
    /// batches.
    fn assert_derived_state(&self) {
        let batches = contents(&self.log);
        let mut epochs = EpochCache::default();
        for batch in &batches {
            epochs.assign(batch.leader_epoch, batch.base_offset);
        }
        assert_eq!(self.log.epochs(), &epochs);
        let mut producers = ProducerStates::default();
        let deleted = self.model.batches.iter().filter(|batch| batch.last_offset < self.log.start_offset());
        deleted.chain(&batches).for_each(|batch| producers.apply(batch));
        assert_eq!(last_batches(self.log.producers()), last_batches(&producers));
        let scanned = log::scan::scan(&self.machine.files(), false);
        assert_eq!(scanned.problems, []);
        assert_eq!((scanned.log_start, scanned.log_end), (self.log.start_offset(), self.log.end_offset()));
        let scanned_headers: Vec<_> =
            scanned.batches.iter().map(|b| (b.base_offset, b.last_offset, b.leader_epoch, b.crc)).collect();
        let expected: Vec<_> = batches.iter().map(|b| (b.base_offset, b.last_offset, b.leader_epoch, b.crc)).collect();
        assert_eq!(scanned_headers, expected);
    }

    fn assert_unchanged(&self) {
        let start = self.model.start;
        let expected: Vec<_> = self.model.batches.iter().filter(|batch| batch.base_offset >= start).copied().collect();
        assert_eq!(contents(&self.log), expected);
        assert_eq!(self.log.recovery().cut, None);
    }

    /// Asserts that the log is a prefix of the model and has all flushed records. Only an unflushed truncation may be
    /// undone.
    fn assert_valid_after_power_loss(&mut self) {
        let found = contents(&self.log);
        let start = self.log.start_offset();
        assert!(start <= self.model.start, "the log starts at {start}, so undeleted records were lost");
        let deleted = self.model.batches.iter().filter(|batch| batch.last_offset < start);
        let recovered: Vec<AppendedBatch> = deleted.chain(&found).copied().collect();
        let common_prefix =
            recovered.iter().zip(&self.model.batches).take_while(|(found, expected)| found == expected).count();
        let survived = recovered[..common_prefix].last().map_or(start, AppendedBatch::next_offset);
        assert!(survived >= self.model.flushed, "{survived} of {} flushed", self.model.flushed);
        if !self.model.truncation_unsynced {
            assert_eq!(common_prefix, recovered.len(), "the recovered log must be a prefix of the original");
        }
        for batch in &recovered[common_prefix..] {
            // The CRC does not cover the leader epoch. If a batch overwrote one of the same size and only its first
            // bytes reached the disk, the old records appear under the new epoch. Kafka cannot detect this either.
            let is_known =
                |known: &AppendedBatch| AppendedBatch { leader_epoch: batch.leader_epoch, ..*known } == *batch;
            assert!(self.model.history.iter().any(is_known), "{batch:?} was never appended");
        }
        self.model.truncation_unsynced |= self.log.recovery().cut.is_some();
        self.model.start = start;
        self.model.end = self.log.end_offset();
        self.model.batches = recovered;
        // The recovered records are from an older leader. The next leader has a higher epoch.
        self.model.epoch += 1;
    }
}

fn config() -> LogConfig {
    LogConfig { segment_bytes: 700, flush_messages: 60, ..small_segments() }
}

fn unique_batch(producer: i64, sequence: i32, records: usize, value: u64) -> Bytes {
    let mut builder = BatchBuilder::default();
    if producer > 0 {
        builder.producer(producer, 0, sequence);
    }
    for _ in 0..records {
        builder.append(NOW_MS, None, Some(format!("value {value}").as_bytes()), &[]);
    }
    builder.build(0, -1)
}

fn assert_matches_model(seed: u64, steps: Vec<Step>) {
    on_machine(seed, async move |machine: Machine| {
        let mut run = Run::start(machine).await;
        for step in &steps {
            run.step(step).await;
        }
        run.step(&Step::PowerLoss).await;
    });
}

#[test]
fn after_a_power_loss_overwritten_records_may_appear_under_the_new_epoch() {
    on_machine(11_801_491_690_162_759_853, async move |machine: Machine| {
        let mut run = Run::start(machine).await;
        let produce = |records| Step::Produce { producer: 0, records };
        let begin = [Step::PowerLoss, produce(9), produce(3), produce(2), produce(4), Step::Elect, produce(7)];
        for step in begin.iter().chain(&[Step::Flush, Step::PowerLoss, Step::Shutdown { power_loss: true }]) {
            run.step(step).await;
        }
        run.truncate(18);
        run.step(&produce(7)).await;
        run.step(&Step::PowerLoss).await;
        let last = *contents(&run.log).last().expect("a batch");
        let old =
            run.model.history.iter().find(|batch| batch.crc == last.crc).expect("the records were appended earlier");
        assert!(old.leader_epoch < last.leader_epoch);
    });
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_log_matches_the_model_and_keeps_flushed_records_after_a_power_loss(
        seed: u64,
        steps in prop::collection::vec(step(), 1..60),
    ) {
        assert_matches_model(seed, steps);
    }
}
