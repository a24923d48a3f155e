//! Tries the schemas of a scenario and examples of its records, to report before the run what cannot be encoded.

use plan::input::Schema;
use plan::{Encoders, InvalidRecord, Plan, Producer, limits};

use crate::{EncodeError, Generator, Part, PlainDecoder, Record};

/// A time with as many digits as any time of a run, in milliseconds since 1970.
const EXAMPLE_TIME: u64 = 1_999_999_999_999;
/// The number of keys that are tried, besides the last one.
const EXAMPLE_KEYS: u32 = 256;

/// The encoders of all formats, for the reader of scenarios.
#[derive(Debug)]
pub struct AllEncoders;

impl Encoders for AllEncoders {
    fn check_schema(&self, schema: &Schema) -> Result<(), String> {
        PlainDecoder::new(schema).map(drop)
    }

    /// Tries each sample, the keys, and record numbers of each length up to the run's last.
    fn check_records(&self, plan: &Plan, producer: &Producer) -> Result<(), InvalidRecord> {
        let Some(input) = &producer.input else { return Ok(()) };
        let generator = Generator::new(plan, producer, producer.count - 1).map_err(|error| invalid(error, None))?;
        let mut generator = generator.expect("the producer has an input");
        let last = plan.phases.end().nanos() / producer.rate.interval().nanos().max(1) + producer.burst_records();
        let last_key = producer.keys.saturating_sub(1);
        let numbers = (0..20).map(|exponent| 10_u64.pow(exponent)).take_while(|n| *n < last).chain([last]);
        let examples = (0..input.samples.len().max(1)).map(|sample| (0, 0, sample));
        let examples = examples.chain((1..last_key.min(EXAMPLE_KEYS)).map(|k| (0, k, 0)));
        let examples = examples.chain((0..input.history_messages()).map(|n| (n, 0, 0)));
        for (n, k, sample) in examples.chain(numbers.map(|n| (n, last_key, 0))) {
            let record = generator.record_with(n, k, sample, EXAMPLE_TIME);
            let record = record.map_err(|error| invalid(error, input.samples.get(sample).map(|_| sample)))?;
            check_sizes(&record)?;
        }
        Ok(())
    }
}

fn check_sizes(record: &Record) -> Result<(), InvalidRecord> {
    let (keys, message) = if record.properties.values().any(|value| value.len() > limits::ROUTING_KEY_BYTES) {
        (&["properties"], format!("a property must have at most {} bytes", limits::ROUTING_KEY_BYTES))
    } else if record.headers.iter().map(|(name, it)| name.len() + it.len()).sum::<usize>() > limits::HEADER_BYTES {
        (&["headers"], format!("`headers` must have at most {} bytes in all", limits::HEADER_BYTES))
    } else {
        return Ok(());
    };
    Err(InvalidRecord { keys, field: Vec::new(), sample: None, message })
}

/// Names the keys that may have caused an error in the record of `sample`.
fn invalid(error: EncodeError, sample: Option<usize>) -> InvalidRecord {
    let message = error.to_string();
    match error.part {
        Part::Key => InvalidRecord { keys: &["key", "key_format"], field: Vec::new(), sample: None, message },
        Part::Schema => InvalidRecord { keys: &["schema"], field: Vec::new(), sample: None, message },
        Part::Value => {
            InvalidRecord { keys: &["samples", "fields", "template", "histories"], field: error.path, sample, message }
        }
    }
}
