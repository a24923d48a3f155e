//! Reads the `bursts` of a producer or a caller.

use plan::keys::TypedKey;
use plan::{Burst, Duration, Problem, limits};

use super::fields::ReadKey;
use super::reader::Reader;
use crate::syntax::document::Item;
use crate::table::Table;
use crate::table::key::Delay;

impl ReadKey for Vec<Burst> {
    fn read_key(reader: &mut Reader, producer: &mut Table<'_>, key: &TypedKey<Self>, _: &Item) -> Option<Self> {
        let mut bursts = Vec::new();
        for mut table in producer.tables(key, &mut reader.report) {
            let at = table.optional(Delay("at"), &mut reader.report).unwrap_or(Duration::ZERO);
            let count = table.required::<u32>("count", &mut reader.report);
            if count.is_some_and(|count| !(1..=limits::BURST).contains(&count)) {
                let problem = Problem::new(format!("`count` of a burst must be from 1 to {}", limits::BURST));
                reader.report.error(table.value_span("count"), problem);
            }
            table.finish(&mut reader.report);
            bursts.extend(count.map(|count| Burst { at, count }));
        }
        bursts.sort_by_key(|burst| burst.at);
        Some(bursts)
    }
}
