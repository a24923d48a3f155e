//! Adds to an explanation the odd inputs that further runs have shown to cause its failure.

use outcome::causes::{Cause, Difference};
use outcome::inputs::{InputSearch, OddInput};

use super::{Explanation, Fix, StepKind, steps};

const ADVICE: &str =
    "Let the service set such an input aside, for example among dead letters, and go on with the next.";

impl Explanation {
    /// Begins the cause with the inputs, and the steps with their first difference. Of the other steps, those with a line stay.
    #[must_use]
    pub fn with_inputs(mut self, search: &InputSearch) -> Explanation {
        let inputs = if search.signatures.contains(&self.signature) { search.inputs.as_slice() } else { &[] };
        let Some(first) = inputs.first() else {
            self.cause = format!("{} No odd input was shown to cause this.", self.cause).trim_start().to_owned();
            return self;
        };
        self.cause = format!("{} {}", describe(&search.inputs), self.cause).trim_end().to_owned();
        self.fix.get_or_insert_with(|| Fix { text: ADVICE.to_owned(), ..Fix::default() });
        if !search.difference.is_empty() {
            let difference = Difference { rows: search.difference.clone(), ..Difference::default() };
            self.steps.retain(|step| step.code.is_some());
            let mut own = steps::of_cause(&Cause { difference, ..Cause::default() });
            // A short screen leaves usual steps out, and a repeated step would then look like the only one.
            for step in own.iter_mut().skip_while(|step| step.kind == StepKind::Usual) {
                step.kind = step.kind.max(StepKind::Unusual);
            }
            self.steps.splice(..0, own);
            self.steps_title = format!("the steps of {}", first.name);
        }
        self
    }
}

fn describe(inputs: &[OddInput]) -> String {
    let named = |input: &OddInput| format!("that {} ({})", input.change, input.name);
    let list = Vec::from_iter(inputs.iter().map(named)).join(" and one ");
    format!("An input {list} {} shown to cause this.", if inputs.len() == 1 { "was" } else { "together were" })
}
