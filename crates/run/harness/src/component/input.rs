//! Generates the records of a producer node that has an `Input`, on any kind of broker.

use formats::Generator;
pub use formats::Record;
use plan::{Plan, Producer};
use trace::Name;

use crate::conclude::Abort;
use crate::context::RunState;

/// The records of one producer process. A record that is sent again has the same content, its time included.
pub struct InputRecords {
    generator: Generator,
    has_histories: bool,
    /// The number of the process's first record.
    first: Option<u64>,
    /// The creation time of each record from `first` on, in milliseconds since 1970.
    times: Vec<u64>,
}

impl InputRecords {
    /// Creates the records of the node `NAME-instance`; `None` if the producer has no `Input`.
    pub fn new(plan: &Plan, producer: &Producer, instance: u32) -> Option<InputRecords> {
        let generator = Generator::new(plan, producer, instance);
        let generator = generator.unwrap_or_else(|error| panic!("producer {}: {error}", producer.name))?;
        let has_histories = producer.input.as_ref().is_some_and(|input| !input.histories.is_empty());
        Some(InputRecords { generator, has_histories, first: None, times: Vec::new() })
    }

    /// Fixes the time of record `n`, unless it has one. Records are created in the order of their numbers.
    pub fn create(&mut self, n: u64, epoch_millis: i64) -> u64 {
        let index = (n - *self.first.get_or_insert(n)) as usize;
        self.times.resize(self.times.len().max(index + 1), epoch_millis.max(0) as u64);
        self.times[index]
    }

    /// Record `n`, which is created at `epoch_millis` if it is new.
    ///
    /// The reader of scenarios tries only examples, so a record may still not fit its format. That ends the run with an
    /// error that names `node`, and the record is empty.
    pub fn get(&mut self, n: u64, epoch_millis: i64, node: Name, state: &RunState) -> Record {
        let time = self.create(n, epoch_millis);
        let number = if self.has_histories { state.contents.history_number(node, n) } else { n };
        let mut record = self.generator.record(number, time).unwrap_or_else(|error| {
            let help = "correct the producer's content, or its `format` or `schema`";
            // An earlier reason stays.
            _ = state
                .abort
                .set(Abort::BadInput(plan::InputError::new(format!("{node}, record with {{n}} = {n}: {error}"), help)));
            Record::default()
        });
        if let Some(odd) = state.make_odd(node, n, &record.value) {
            record.value = odd;
        }
        record
    }
}
