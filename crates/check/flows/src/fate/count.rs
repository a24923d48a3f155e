//! Counts the fates of a flow's inputs. Each input is done or has one other fate, and the counts add up.

use outcome::FlowRecord;
use plan::Flow;

use super::anomaly::{Anomaly, Case, Fate};
use crate::item::Progress;
use crate::matching::{Comparison, Group};

/// Counts the fates, whatever the flow permits.
pub fn count(flow: &Flow, comparison: &Comparison<'_>, cases: &[Case<'_>]) -> FlowRecord {
    let mut record =
        FlowRecord { flow: flow.name(), inputs: comparison.required_count() as u64, ..FlowRecord::default() };
    for case in cases.iter().filter(|case| case.item.progress != Progress::Optional) {
        match case.anomaly.fate() {
            Some(Fate::Gone) => record.lost += 1,
            Some(Fate::Waiting) => record.waiting += 1,
            Some(Fate::Parked) => record.parked += 1,
            Some(Fate::EndedOtherwise) => record.ended_otherwise += 1,
            Some(Fate::Wrong) => record.wrong += 1,
            None => {}
        }
    }
    record.without_output = record.lost + record.waiting + record.parked + record.ended_otherwise;
    record.duplicates = cases.iter().filter(|case| case.anomaly == Anomaly::Duplicate).count() as u64;
    let mismatches = comparison.groups.values().flat_map(|group| &group.mismatches);
    let failed_checks = mismatches.flat_map(|mismatch| &mismatch.failed);
    let deviations = comparison.groups.values().filter_map(|group| group.deviation.as_ref());
    let failed_checks = failed_checks.copied().chain(deviations.map(|deviation| deviation.check));
    record.differing_fields = failed_checks.map(|check| check.field().to_string()).collect();

    let done: usize = comparison.groups.values().map(Group::done_count).sum();
    let counted = (done + comparison.required_without_id()) as u64 + record.without_output + record.wrong;
    assert_eq!(counted, record.inputs, "each input of {} has one fate", flow.name());
    record
}
