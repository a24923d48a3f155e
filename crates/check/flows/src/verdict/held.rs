//! Explains an input that has its output and is still not finished. No flow is violated by it, but an oracle is, or the inputs behind it wait.

use outcome::causes::Cause;
use plan::Flow;
use trace::{Journey, Name};

use crate::cause::{self, Example, Inquiry};
use crate::describe;
use crate::fate::{Anomaly, Case};
use crate::item::Progress;

/// The oldest such input of a flow.
pub struct HeldInput {
    /// The topic or queue that has the input.
    pub place: Option<Name>,
    pub cause: Cause,
    pub journey: Journey,
}

impl HeldInput {
    pub fn find(inquiry: Inquiry<'_>, flow: &Flow) -> Option<HeldInput> {
        let Inquiry { run, comparison, .. } = inquiry;
        let with_output = comparison.groups.iter().filter(|(_, group)| !group.outputs.is_empty());
        let inputs = with_output.flat_map(|(id, group)| group.inputs.iter().map(move |input| (id, *input)));
        let (id, input) =
            inputs.filter(|(_, input)| input.progress == Progress::Pending).min_by_key(|(_, it)| it.stored)?;
        let case = Case::new(Anomaly::Unfinished, id, input);
        let example = Example::of(run, comparison, &case);
        let cause = cause::explain(inquiry, &example);
        let journey = describe::journey(run, flow.name(), comparison, &example, &[input.stored], cause.mistake.clone());
        Some(HeldInput { place: input.location.place(), cause, journey })
    }
}
