//! Reads the lines with which a running broker reports its role. In real time `Broker.java` writes all of them to a file.
//! In simulated time it prints those that have changed.
//!
//! ```text
//! process 17       the broker's process id
//! primary          or `standby`, or `recovering`
//! queue 12 mail    a queue of the primary: its depth, and its name
//! ```

use std::collections::BTreeMap;

/// The start of a printed line.
pub const PREFIX: &str = "odradek-status ";

/// The steps of a broker's start, in their order.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Role {
    /// The broker waits for the store's lock.
    #[default]
    Standby,
    /// The broker has the lock, and reads the journal.
    Recovering,
    /// The broker serves clients.
    Primary,
}

/// One broker's report.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Status {
    /// A number that differs between the processes of one broker.
    pub process: u32,
    /// The step that the broker has reached.
    pub role: Role,
    /// The number of messages in each queue that exists.
    pub depths: BTreeMap<String, usize>,
}

impl Status {
    /// Whether the broker has the store's lock, as far as it knows.
    pub fn has_lock(&self) -> bool {
        self.role != Role::Standby
    }

    /// Whether the broker serves clients.
    pub fn is_primary(&self) -> bool {
        self.role == Role::Primary
    }

    /// Parses all lines of a status. Returns `None` if one is unknown.
    pub fn parse(text: &str) -> Option<Status> {
        let mut status = Status::default();
        text.lines().try_for_each(|line| status.apply(line)).map(|()| status)
    }

    /// Applies one line. Returns `None` for an unknown one.
    pub fn apply(&mut self, line: &str) -> Option<()> {
        match line.splitn(3, ' ').collect::<Vec<_>>()[..] {
            ["process", id] => self.process = id.parse().ok()?,
            ["standby"] => (self.role, self.depths) = (Role::Standby, BTreeMap::new()),
            ["recovering"] => self.role = Role::Recovering,
            ["primary"] => self.role = Role::Primary,
            ["queue", depth, name] => _ = self.depths.insert(name.to_owned(), depth.parse().ok()?),
            _ => return None,
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printed_lines_change_only_their_own_queue_and_a_standby_has_none() {
        let mut status = Status::parse("queue 3 mail\nqueue 1 jobs\nprimary\nqueue 0 mail").unwrap();
        assert!(status.is_primary());
        assert_eq!(status.depths, [("jobs".to_owned(), 1), ("mail".to_owned(), 0)].into());
        status.apply("standby").unwrap();
        assert_eq!(status, Status::default());
    }

    #[test]
    fn a_status_with_an_unknown_or_malformed_line_is_refused() {
        let expected = Status { process: 7, role: Role::Primary, depths: [("old mail".to_owned(), 12)].into() };
        assert_eq!(Status::parse("process 7\nprimary\nqueue 12 old mail\n"), Some(expected));
        for line in ["master", "process x", "queue mail 12", "queue 12"] {
            assert_eq!(Status::parse(line), None, "{line}");
        }
    }
}
