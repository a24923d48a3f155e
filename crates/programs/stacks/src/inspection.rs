//! Defines the request to stop a run and look inside, and its result.

use outcome::causes::{Action, Mark};
use serde::{Deserialize, Serialize};

use crate::Process;

/// Ends a run at one moment. Up to there, the run is the same as without it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Inspection {
    pub moment: Moment,
    pub subject: Subject,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Moment {
    /// The step with this [position](Mark::position), while its thread is still in the system call.
    Step((usize, u64)),
    /// The first pause of a node after the event with this id.
    Event(u64),
    /// The end of settle, before the programs are stopped.
    End,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Subject {
    /// The stacks of a service or of one node.
    Stacks(String),
    /// The rows of a query on a server.
    Query { server: String, query: String },
}

/// The result of an inspection whose moment has come.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Inspected {
    /// The time since the start of the run, in nanoseconds.
    pub at: u64,
    /// The nodes that ran the program, each with its processes of a known runtime.
    pub nodes: Vec<(String, Vec<Process>)>,
    /// The result of a query.
    pub rows: Option<Result<Vec<String>, String>>,
}

impl Inspection {
    /// The inspection that finds the code of a mark.
    pub fn of_mark(mark: &Mark) -> Inspection {
        let moment = if mark.action == Action::Wait { Moment::End } else { Moment::Step(mark.position) };
        Inspection { moment, subject: Subject::Stacks(mark.service.clone()) }
    }

    /// The inspection that finds the places at which the service of a wait is idle. `None` if it has finished no input.
    pub fn of_idle_service(mark: &Mark) -> Option<Inspection> {
        Some(Inspection { moment: Moment::Event(mark.idle_at?.0), subject: Subject::Stacks(mark.service.clone()) })
    }
}
