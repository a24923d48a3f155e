//! Accepts the topics and queues that a scenario leaves to its programs.

use plan::diagnostic::nearest;
use plan::patterns::is_pattern;
use plan::{Plan, Problem, Terms};

use super::Names;
use crate::syntax::document::Item;

/// Whether a service of the document has a `command`.
pub(crate) fn has_programs(document: &Item) -> bool {
    let mut services =
        ["service", "producer", "consumer", "processor"].into_iter().flat_map(|key| document.elements(key));
    services.any(crate::syntax::programs::is_program)
}

impl Names {
    /// Accepts a topic or queue that `declared` refuses, if a program may create it. The run then checks that one does.
    pub(crate) fn or_undeclared(&self, name: &str, declared: Result<(), Problem>) -> Result<(), Problem> {
        let is_partition = name
            .rsplit_once('/')
            .is_some_and(|(queue, index)| self.queues.contains(queue) && index.parse::<u32>().is_ok());
        let has_other_meaning =
            self.topics.contains_key(name) || self.facts.contains(name) || is_pattern(name) || is_partition;
        declared.or_else(|problem| {
            let local = self.split_vhost(name).map_or(name, |(_, local)| local);
            if !self.has_programs || has_other_meaning || self.dialect.check_destination_name(local).is_err() {
                return Err(problem);
            }
            self.undeclared.borrow_mut().insert(name.to_owned());
            Ok(())
        })
    }
}

/// Warns of an undeclared name that resembles a declared one.
pub(crate) fn misspelling(plan: &Plan, name: &str) -> Option<Problem> {
    let declared = plan.topics().iter().map(|it| it.name.as_str());
    let declared: Vec<&str> = declared.chain(plan.queueing().queues.iter().map(|it| it.name.as_str())).collect();
    let near = nearest(name, &declared).filter(|near| strsim::damerau_levenshtein(near, name) <= 2)?;
    let message =
        format!("the scenario has no {} `{name}`, so a program must create it", Terms::of(plan.system()).topic);
    Some(Problem::with_help(message, format!("did you mean `{near}`?")))
}
