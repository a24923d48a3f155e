//! Reads the file in which a running broker reports its role. `Broker.java` writes it.
//!
//! ```text
//! process 17       the broker's process id
//! primary          or `standby`, or `recovering`
//! queue 12 mail    a queue of the primary: its depth, and its name
//! ```

use std::collections::BTreeMap;

use crate::machines::Machines;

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
    pub process: u32,
    pub role: Role,
    /// The number of messages in each queue that exists.
    pub depths: BTreeMap<String, usize>,
}

impl Status {
    /// The latest status of a machine's running process; `None` until that process waits for the lock.
    pub fn read(machines: &Machines, name: &str) -> Option<Status> {
        let text = std::fs::read_to_string(machines.folder(name).join("status")).ok()?;
        let status = Status::parse(&text).unwrap_or_else(|| panic!("{name} wrote an invalid status: {text}"));
        (machines.process_id(name) == Some(status.process)).then_some(status)
    }

    pub fn has_lock(&self) -> bool {
        self.role != Role::Standby
    }

    pub fn is_primary(&self) -> bool {
        self.role == Role::Primary
    }

    pub fn parse(text: &str) -> Option<Status> {
        let mut status = Status::default();
        for line in text.lines() {
            match line.splitn(3, ' ').collect::<Vec<_>>()[..] {
                ["process", id] => status.process = id.parse().ok()?,
                ["standby"] => status.role = Role::Standby,
                ["recovering"] => status.role = Role::Recovering,
                ["primary"] => status.role = Role::Primary,
                ["queue", depth, name] => _ = status.depths.insert(name.to_owned(), depth.parse().ok()?),
                _ => return None,
            }
        }
        Some(status)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_with_an_unknown_or_malformed_line_is_refused() {
        let expected = Status { process: 7, role: Role::Primary, depths: [("old mail".to_owned(), 12)].into() };
        assert_eq!(Status::parse("process 7\nprimary\nqueue 12 old mail\n"), Some(expected));
        for line in ["master", "process x", "queue mail 12", "queue 12"] {
            assert_eq!(Status::parse(line), None, "{line}");
        }
    }
}
