//! Decides the comparison with the undisturbed run.

use std::collections::{BTreeMap, BTreeSet};

use judge::Finding;
use outcome::FlowRecord;
use plan::allowances::covers_signature;
use plan::{Flow, Reference};
use strings::counted;

use super::result::FlowResult;
use crate::describe;
use crate::reference::{Compared, Difference, Effects};

/// The signature of the differences at a place, such as `flow/differs/queue-invoices`.
pub fn signature(difference: &Difference) -> String {
    format!("{}/{}", Reference::SIGNATURE, difference.place.replace([' ', '/'], "-"))
}

/// Reports the differences of the inputs that no flow has a case for. A flow says more about the others.
pub fn judge(compared: &Compared, run: &Effects, with_case: &BTreeSet<usize>, allow: &[String]) -> FlowResult {
    let mut by_signature: BTreeMap<String, Vec<&Difference>> = BTreeMap::new();
    for difference in compared.differences.iter().filter(|difference| !with_case.contains(&difference.input)) {
        by_signature.entry(signature(difference)).or_default().push(difference);
    }
    let inputs = compared.inputs.len();
    let differing: BTreeSet<usize> = by_signature.values().flatten().map(|difference| difference.input).collect();
    let record = FlowRecord {
        flow: Reference::CHECK.to_owned(),
        inputs: inputs as u64,
        differing: differing.len() as u64,
        ..FlowRecord::default()
    };
    let mut result =
        FlowResult { name: record.flow.clone(), checks: record.inputs, record: Some(record), ..FlowResult::default() };

    for (signature, differences) in by_signature {
        if allow.iter().any(|entry| covers_signature(entry, &signature)) {
            result.allowed += 1;
            continue;
        }
        let arrival = run.arrivals[differences[0].input];
        let (headline, detail) = describe::differences(&differences, inputs, arrival);
        let finding = Finding::new(Flow::SLUG, signature, headline, arrival.event, arrival.at).with_detail(&detail);
        result.add_violation(Finding { subject: trace::Subject::Flow(trace::Name::new(&result.name)), ..finding });
    }
    result.vacuity = vacuity(compared, with_case);
    if result.findings.is_empty() && result.vacuity.is_none() {
        let equal = counted(inputs - differing.len(), "input");
        result.success = Some(format!("{} ({equal} with the effects of the undisturbed run)", result.name));
    }
    result
}

fn vacuity(compared: &Compared, with_case: &BTreeSet<usize>) -> Option<String> {
    if compared.places.is_empty() {
        return Some(
            "no row, message or request of the undisturbed run has a value that only one input has. Write {n} or {uuid} into the \
             inputs, or remove `reference`"
                .to_owned(),
        );
    }
    if compared.without_equal > 0 {
        return Some(format!(
            "the undisturbed run has no input like {} of this one. Raise `inputs` of the reference",
            compared.without_equal
        ));
    }
    if let Some(place) = compared.unread.first() {
        return Some(format!("{place} could not be read whole. Add it to `except` of the reference"));
    }
    if compared.inputs.is_empty() && with_case.is_empty() {
        return Some("no input has left a row, a message or a request".to_owned());
    }
    None
}
