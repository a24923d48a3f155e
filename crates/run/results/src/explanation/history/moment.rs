//! Defines a step of one record in terms that all brokers share, and the steps that show each kind of harm.

use trace::Name;

/// A record or a message, by its sender and its number there.
pub(super) type Id = (Name, u64);

/// One step of one record.
#[derive(Clone, Debug)]
pub(super) struct Moment {
    /// The index of the event.
    pub index: usize,
    pub role: Role,
    /// The words between the node and the records, such as `truncates its log to 50, which removes`.
    pub verb: String,
    /// The words after the records, with their separator.
    pub rest: String,
    /// The offset at which the step stores the record.
    pub offset: Option<u64>,
    /// The group or the consumer to whose reading the step belongs, if a place has several readers.
    pub reader: Option<Name>,
    /// Whether the event is one decision about many records, as an election is.
    pub is_shared: bool,
}

impl Moment {
    pub fn new(index: usize, role: Role, verb: impl Into<String>, rest: impl Into<String>) -> Moment {
        Moment { index, role, verb: verb.into(), rest: rest.into(), offset: None, reader: None, is_shared: false }
    }

    pub fn shared(self) -> Moment {
        Moment { is_shared: true, ..self }
    }
}

/// The part that a step has in the life of a record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Role {
    Sent,
    /// An attempt to send failed, or another one began.
    Retried,
    Stored,
    /// The sender may consider the record safe.
    Promised,
    /// A copy is gone, or the broker that serves the record has none.
    CopyLost,
    /// A broker removed the record on purpose.
    Removed,
    Received,
    Processed,
    /// A reader committed or acknowledged the record.
    Settled,
    /// A reader failed on the record, passed over it, or is to get it again.
    Diverted,
}

/// A kind of harm.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Shape {
    Lost,
    Duplicated,
    Reordered,
    Missed,
    Repeated,
}

impl Shape {
    /// The steps that show the harm.
    pub fn roles(self) -> &'static [Role] {
        use Role::*;
        match self {
            Shape::Lost => &[Stored, Promised, CopyLost, Removed],
            Shape::Duplicated => &[Sent, Retried, Stored],
            Shape::Reordered => &[Sent, Retried, Stored, Diverted],
            Shape::Missed => &[Promised, Received, Settled, Diverted, Removed],
            Shape::Repeated => &[Retried, Stored, Processed, Diverted],
        }
    }

    /// Whether a step with this role can be the one that does the harm.
    pub fn is_done_by(self, role: Role) -> bool {
        match self {
            Shape::Lost => matches!(role, Role::CopyLost | Role::Removed),
            Shape::Duplicated | Shape::Reordered => role == Role::Stored,
            Shape::Missed => matches!(role, Role::Settled | Role::Diverted | Role::Removed),
            Shape::Repeated => role == Role::Processed,
        }
    }
}
