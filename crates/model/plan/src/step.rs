//! Models the step of a program at which a fault fires.

use std::fmt;

use crate::write::text;
use crate::{Duration, FaultType};

/// One occurrence of a program's step: a request that it sends, a message or response that it receives, a sync or a fact.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AtStep {
    /// The program's service. The steps of all its nodes count.
    pub service: String,
    /// The step's name, such as `COMMIT to db`.
    pub name: String,
    /// Whether the fault fires before the step takes effect, and not after.
    pub is_before: bool,
    /// The number of the occurrence, from 1, counted from the fault's `at`.
    pub nth: u32,
    /// The time for which the step's connection carries nothing while the program goes on, before the fault fires.
    pub stall: Option<Duration>,
}

impl AtStep {
    /// The name that stands for each step in which a program sends bytes to another node.
    pub const ANY_REQUEST: &'static str = "any request";
    /// The name that stands for each request with which a program joins, subscribes, declares or finds its position.
    pub const ANY_CONTROL_REQUEST: &'static str = "any control request";

    #[doc(hidden)]
    pub fn new(service: String, name: String, is_before: bool, nth: u32) -> AtStep {
        AtStep { service, name, is_before, nth, stall: None }
    }

    /// Whether the name stands for several kinds of step.
    pub fn is_wildcard(&self) -> bool {
        [AtStep::ANY_REQUEST, AtStep::ANY_CONTROL_REQUEST].contains(&self.name.as_str())
    }

    fn side(&self) -> &'static str {
        if self.is_before { "before" } else { "after" }
    }

    pub(crate) fn to_toml(&self) -> String {
        let (service, name) = (text(&self.service), text(&self.name));
        let stall = self.stall.map(|stall| format!(", stall = \"{stall}\"")).unwrap_or_default();
        format!("{{ service = {service}, {} = {name}, nth = {}{stall} }}", self.side(), self.nth)
    }
}

impl fmt::Display for AtStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} `{}` of {}, occurrence {}", self.side(), self.name, self.service, self.nth)?;
        self.stall.map_or(Ok(()), |stall| write!(f, " with a stall of {stall}"))
    }
}

/// The outages that outlast the default timeouts of one kind of broker and its usual clients.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
#[doc(hidden)]
pub struct LongOutages {
    /// The fault that keeps a client's requests to one broker from succeeding: `crash` or `partition`.
    pub fault: FaultType,
    /// The time after which clients have given up on a request.
    pub request: Duration,
    /// The time after which the broker has passed a silent consumer's messages to another.
    pub session: Duration,
}
