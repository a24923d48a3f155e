//! Finds the reasons why a flow may have items that are not known, and the cases that such items could explain.

use crate::describe::{self, Description};
use crate::fate::{Anomaly, Case};
use crate::item::End;
use crate::matching::{Matching, Unmatched};

pub struct Gaps {
    inputs: Option<String>,
    outputs: Option<String>,
    has_outputs_without_id: bool,
    /// Whether outputs without an input may belong to inputs whose ids are unknown.
    pub has_unreported_inputs: bool,
}

impl Gaps {
    pub fn find(inputs: &End, outputs: &[End], description: &Description<'_>) -> Gaps {
        let Matching { comparison, excluded, uncounted, .. } = description.matching;
        let input_count = inputs.items.len() - excluded.len();
        let output_count = outputs.iter().map(|end| end.items.len()).sum();
        let no_input_id = describe::no_id(description, &comparison.inputs_without_id, input_count, "input");
        let no_output_id = describe::no_id(description, &comparison.outputs_without_id, output_count, "output");
        Gaps {
            has_outputs_without_id: no_output_id.is_some(),
            has_unreported_inputs: matches!(uncounted.unmatched, Unmatched::Permitted | Unmatched::Ambiguous),
            inputs: inputs.gap.clone().or(no_input_id),
            outputs: outputs.iter().find_map(|end| end.gap.clone()).or(no_output_id),
        }
    }

    /// The reason why inputs may be unknown, or else outputs.
    pub fn reason(&self) -> Option<String> {
        self.inputs.as_ref().or(self.outputs.as_ref()).cloned()
    }

    /// Whether unknown items could explain the case, which is then not reported.
    pub fn may_explain(&self, case: &Case<'_>, matching: &Matching<'_>) -> bool {
        match case.anomaly {
            Anomaly::Unfinished => self.has_outputs_without_id,
            Anomaly::Unexpected if self.has_unreported_inputs && !matching.excluded_ids.contains(&case.id) => true,
            anomaly if anomaly.is_surplus() => self.inputs.is_some(),
            _ => self.outputs.is_some(),
        }
    }
}
