//! Models the step of a program at which a fault fires.

use std::fmt;

use crate::Duration;
use crate::keys::{Section, declare_keys};

declare_keys! {
    /// One occurrence of a program's step: a request that it sends, a message or response that it receives, a sync or a fact.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct AtStep {
        /// The step's name, such as `COMMIT to db`.
        pub name: String,
        /// Whether the fault fires before the step takes effect, and not after.
        pub is_before: bool,
    }

    /// The keys of a fault's `step`.
    pub mod keys {
        /// A service with a `command`. The steps of all its nodes count, and `emitter` is the node that made this one.
        SERVICE("service", example = r#""billing""#): String, required => service;
        /// The name of the step, which has not taken effect when the fault fires. "any request" stands for each step
        /// that the program sends, and "any control request" for those that join, subscribe or declare.
        BEFORE("before", example = r#""COMMIT to db""#): String;
        /// Instead of `before`: the name of the step that has just taken effect.
        AFTER("after", example = r#""COMMIT to db""#): String;
        /// The occurrence at which the fault fires; default: 1.
        NTH("nth", example = "3"): u32 = 1, always => nth;
        /// The time before the fault fires, in which the program goes on and the step's connection carries nothing.
        STALL("stall", example = r#""6s""#): Option<Duration> = None, delay => stall;
    }
}

impl AtStep {
    /// The name that stands for each step in which a program sends bytes to another node.
    pub const ANY_REQUEST: &'static str = "any request";
    /// The name that stands for each request with which a program joins, subscribes, declares or finds its position.
    pub const ANY_CONTROL_REQUEST: &'static str = "any control request";

    /// A step whose other keys have their defaults.
    pub fn new(service: String, name: String, is_before: bool, nth: u32) -> AtStep {
        AtStep { service, name, is_before, nth, ..AtStep::blank() }
    }

    /// Whether the name stands for several kinds of step.
    pub fn is_wildcard(&self) -> bool {
        [AtStep::ANY_REQUEST, AtStep::ANY_CONTROL_REQUEST].contains(&self.name.as_str())
    }

    fn side(&self) -> &'static str {
        if self.is_before { "before" } else { "after" }
    }
}

impl fmt::Display for AtStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} `{}` of {}, occurrence {}", self.side(), self.name, self.service, self.nth)?;
        self.stall.map_or(Ok(()), |stall| write!(f, " with a stall of {stall}"))
    }
}
