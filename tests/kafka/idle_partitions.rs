//! Checks that consumers of many partitions use fetch sessions (KIP-227).

use scenario::Options;
use trace::{EventKind, Name};

use crate::support::{plan, run_traced};

#[test]
#[ignore = "slow"]
fn a_consumer_reads_everything_without_naming_its_idle_partitions() {
    let plan = plan("../tests/cases/many-idle-partitions", 1, None, &Options::default());
    let outcome = run_traced(&plan);
    let record = outcome.record;
    assert!(record.reason.starts_with("PASS"), "{}", record.reason);
    assert!(record.records.acked > 2000 && record.records.delivered == record.records.acked);
    let (reader, fetch) = (Name::new("reader-0"), Name::new("Fetch"));
    let sizes = outcome.events.iter().filter(|event| event.node == reader).filter_map(|event| match event.kind {
        EventKind::FrameSent(frame) if frame.api == fetch => Some(frame.bytes),
        _ => None,
    });
    // A full Fetch request lists the 50 partitions that a broker leads, at 33 bytes each.
    let (full, incremental): (Vec<u32>, Vec<u32>) = sizes.partition(|bytes| *bytes > 500);
    assert!(incremental.len() > 20 * full.len(), "{} incremental fetches, {} full ones", incremental.len(), full.len());
}
