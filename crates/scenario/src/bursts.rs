//! A producer's `bursts`: records that it sends at once, in addition to its rate.

use crate::read::Reader;
use crate::read::clients::delay;
use crate::table::Table;
use crate::write::{Writer, quoted};
use crate::{Duration, Plan, Problem, limits};

/// Records that each node of a producer sends as fast as its client takes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Burst {
    /// The time from the start of chaos, as for a fault.
    pub at: Duration,
    /// The number of records; at least 1.
    pub count: u32,
}

impl Plan {
    /// The bursts of a producer, in time order.
    pub fn bursts_of(&self, producer: &str) -> &[Burst] {
        self.bursts.get(producer).map_or(&[], Vec::as_slice)
    }

    /// The number of records in all bursts of one node of a producer.
    pub fn burst_records(&self, producer: &str) -> u64 {
        self.bursts_of(producer).iter().map(|burst| u64::from(burst.count)).sum()
    }
}

pub(crate) fn read(reader: &mut Reader, producer: &mut Table<'_>, name: &str) {
    let mut bursts = Vec::new();
    for mut table in producer.tables("bursts", &mut reader.report) {
        let at = delay(reader, &mut table, "at").unwrap_or(Duration::ZERO);
        let count = table.required::<u32>("count", &mut reader.report);
        if count.is_some_and(|count| !(1..=limits::BURST).contains(&count)) {
            let problem = Problem::new(format!("`count` of a burst must be from 1 to {}", limits::BURST));
            reader.report.error(table.value_span("count"), problem);
        }
        table.finish(&mut reader.report);
        bursts.extend(count.map(|count| Burst { at, count }));
    }
    bursts.sort_by_key(|burst| burst.at);
    reader.bursts.extend((!bursts.is_empty()).then(|| (name.to_owned(), bursts)));
}

pub(crate) fn write(out: &mut Writer, bursts: &[Burst]) {
    let tables: Vec<_> =
        bursts.iter().map(|it| format!("{{ at = {}, count = {} }}", quoted(it.at), it.count)).collect();
    out.optional("bursts", (!tables.is_empty()).then(|| format!("[{}]", tables.join(", "))));
}
