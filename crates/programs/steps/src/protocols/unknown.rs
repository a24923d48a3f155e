//! Reads a connection whose protocol is unknown: each write and each arrival is a step.

use crate::{Item, Role, Step, StepName, Stream};

const STREAM: Stream = Stream::Connection(u64::MAX);

pub struct Unknown {
    pub peer: String,
    pub is_accepted: bool,
    /// Whether the program's writes only keep a subscription going.
    pub is_subscription: bool,
    last_index: i64,
    /// The index of the first write since the last arrival, on a connection that the program has opened.
    unanswered: Option<i64>,
}

impl Unknown {
    pub fn new(peer: &str, is_accepted: bool) -> Unknown {
        Unknown { peer: peer.to_owned(), is_accepted, is_subscription: false, last_index: 0, unanswered: None }
    }

    /// Whether this reader's steps can have the name.
    pub fn has_step(&self, name: &str) -> bool {
        let write = self.write_name();
        [write.response(), write, self.arrival_name()].iter().any(|own| own.as_str() == name)
    }

    fn write_name(&self) -> StepName {
        StepName::new("data").with_destination(&self.peer)
    }

    fn arrival_name(&self) -> StepName {
        StepName::new("data").with_source(&self.peer)
    }

    pub fn step(&mut self, bytes: &[u8], is_sent: bool) -> Step {
        if let Some(first) = self.unanswered.take_if(|_| !is_sent) {
            return Step::new(self.write_name().response(), Role::Response).covering(STREAM, first..=self.last_index);
        }
        self.last_index += 1;
        if is_sent && !self.is_accepted {
            self.unanswered.get_or_insert(self.last_index);
        }
        let (name, role) = if is_sent { (self.write_name(), Role::Write) } else { (self.arrival_name(), Role::Input) };
        let step = Step::new(name, role).with_item(Item::new(STREAM, self.last_index, &[bytes]));
        Step { cannot_fail: self.is_subscription, ..step }
    }
}
