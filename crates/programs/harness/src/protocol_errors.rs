//! Reports the first protocol error of each service as a violation. The run goes on, so that its flows are judged too.

use harness::conclude::is_allowed;
use harness::context::RunContext;
use judge::Finding;
use outcome::causes::{Action, Cause, Mark};
use plan::Program;
use steps::{Deliveries, Role, Step};
use trace::Mistake;

use crate::HasPrograms;
use crate::node::Node;

/// The heading in docs/guides/service-mistakes.md.
const MISTAKE: &str = "breaking-the-protocol";

/// The check of one process.
#[derive(Default)]
pub(crate) struct ProtocolCheck(Deliveries<Mark>);

impl ProtocolCheck {
    /// Notes a step that is about to enter the log.
    pub fn on_step(&mut self, run: &RunContext, node: &Node, step: &Step) {
        let (service, at) = (&node.program.service, run.world.now_ns());
        let log = run.state.steps.log.borrow();
        let mark = |result: &str| Mark {
            service: service.clone(),
            step: step.name.to_string(),
            action: if step.delivery_key.is_some() { Action::Acknowledge } else { Action::Other },
            result: result.to_owned(),
            position: (log.steps.len(), at),
            ..Mark::default()
        };
        let Some((error, earlier)) = self.0.add(step, || mark("the first")) else { return };
        let signature = format!("{}/{service}", Program::PROTOCOL_ERROR);
        let mut found = run.programs().protocol_errors.borrow_mut();
        if is_allowed(&run.plan, &signature) || found.iter().any(|(known, _)| known.signature == signature) {
            return;
        }
        let text = format!("{service} {}", error.text());
        let summary = format!("{text}: `{}` of {} at {:.3} s", step.name, node.name, at as f64 / 1e9);
        let mut cause = Cause {
            name: Cause::name_of(&[service, MISTAKE]),
            service: service.clone(),
            mistake: Some(Mistake { slug: MISTAKE.to_owned(), text, remedy: error.remedy().to_owned() }),
            ..Cause::default()
        };
        // A further run finds a step by its position in the log.
        if run.plan.keeps_contents() && !log.is_full() && step.role != Role::Error {
            cause.marks = earlier.into_iter().chain([mark("breaks the protocol")]).collect();
        }
        found.push((Finding::new(Program::SLUG, signature, summary, run.world.last_event(), at), cause));
    }
}
