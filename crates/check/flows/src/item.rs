//! Defines the items at the ends of a flow.

use std::collections::BTreeMap;
use std::fmt;

use bytes::Bytes;
use steps::LoggedStep;
use trace::{DeadLetter, Event, EventId, Name, Partition, RemovalReason};

/// An event and its time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Stamp {
    /// The event's id.
    pub event: EventId,
    /// In nanoseconds.
    pub at: u64,
}

impl Stamp {
    /// The stamp of an event.
    pub fn of(event: &Event) -> Stamp {
        Stamp { event: event.id, at: event.at }
    }
}

impl From<&LoggedStep> for Stamp {
    fn from(step: &LoggedStep) -> Stamp {
        Stamp { event: step.event, at: step.at }
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3} s", self.at as f64 / 1e9)
    }
}

/// The location of an item.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Location {
    /// A partition and an offset.
    Record(Partition, i64),
    /// A queue.
    Message(Name),
    /// The node that reported the fact.
    Fact(Name),
    /// The caller that sent the request.
    Request(Name),
    /// The server whose query returned the row at the end of the run. If the row's origin is known, the item has its stamp.
    Row {
        /// The server's node.
        server: Name,
        /// Whether another flow has the input from which the row was written.
        has_origin: bool,
    },
}

/// The state of an input at the end of the run, which explains it if it has no output.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Progress {
    /// The service committed or acknowledged the input.
    Done(Stamp),
    /// The service committed a later offset, and had never fetched the input.
    Skipped(Stamp),
    /// The service had not committed or acknowledged the input.
    Pending,
    /// The input was still in its queue, whose last subscription had ended for this reason.
    Unsubscribed(Name, Stamp),
    /// No service had fetched the input.
    Unread,
    /// No commit or acknowledgement can show how far the service got.
    Unknown,
    /// The queue removed the input for another reason than an acknowledgement.
    Removed(RemovalReason, DeadLetter, Stamp),
    /// The service gave up on the input, and copied it to this dead-letter topic or queue.
    DeadLettered(Name, Stamp),
    /// The broker confirmed the input and lost it.
    Lost,
    /// The input permits an output but needs none: it repeats another input, was lost before its producer had a
    /// confirm, or is a request without a response.
    Optional,
}

/// The names and values of the headers of a record, a message or a request.
pub type Headers = Vec<(String, Bytes)>;

/// The parts of an item besides its key and value.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Envelope {
    /// The headers in their order.
    pub headers: Headers,
    /// The URL or the path of an HTTP request.
    pub url: Option<String>,
    /// The numbers that the value's schema has stored in 32 bits.
    pub float_bits: Vec<u32>,
}

impl Location {
    /// Whether the item is a fact of any kind.
    pub(crate) fn is_fact(self) -> bool {
        !matches!(self, Location::Record(..) | Location::Message(_))
    }

    /// The node that has reported the item, unless that is a record, a message or a row.
    pub(crate) fn node(self) -> Option<Name> {
        match self {
            Location::Fact(node) | Location::Request(node) => Some(node),
            _ => None,
        }
    }

    /// The topic or queue.
    pub(crate) fn place(self) -> Option<Name> {
        match self {
            Location::Record(partition, _) => Some(partition.topic),
            Location::Message(queue) => Some(queue),
            _ => None,
        }
    }

    /// Whether the item is a row, whose stamp does not say when it was written.
    pub(crate) fn is_row(self) -> bool {
        matches!(self, Location::Row { .. })
    }

    /// Whether the item's stamp says when it or its origin arrived.
    pub(crate) fn has_time(self) -> bool {
        !matches!(self, Location::Row { has_origin: false, .. })
    }

    /// Whether the item is a record of Kafka.
    pub(crate) fn is_record(self) -> bool {
        matches!(self, Location::Record(..))
    }
}

/// A record, a message or a fact.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Item {
    /// A record's key, a message's `correlation-id` or `message-id`, or a fact's id.
    pub key: Option<Bytes>,
    /// A record's value, a message's body, or a fact's id.
    pub value: Option<Bytes>,
    /// The headers and the URL.
    pub envelope: Envelope,
    /// The partition, queue or node that has the item.
    pub location: Location,
    /// The append, the enqueue or the report.
    pub stored: Stamp,
    /// Read only for inputs.
    pub progress: Progress,
}

/// A record or a message in any topic or queue, which may be a service's copy of an input.
pub struct Message {
    /// The content and the location.
    pub item: Item,
    /// The node that published it.
    pub writer: Name,
    /// The message's state at the end of the run.
    pub state: MessageState,
    /// Whether a reader has finished the message, even if its topic keeps it.
    pub is_finished: bool,
}

/// The state of a [`Message`] at the end of the run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MessageState {
    /// A consumer has finished the message, or the broker has removed it.
    Removed,
    /// The message is still there, and a consumer or its time to live will remove it.
    Waiting,
    /// The message is still there, and nothing is known to remove it.
    Kept,
}

impl Item {
    /// Distinguishes the item from all others of its run, except among rows.
    pub(crate) fn position(&self) -> (Location, Stamp) {
        (self.location, self.stored)
    }

    /// A row that has no time, and needs no output.
    pub(crate) fn row(server: Name, row: &str) -> Item {
        Item {
            key: Some(row.to_owned().into()),
            value: Some(row.to_owned().into()),
            envelope: Envelope::default(),
            location: Location::Row { server, has_origin: false },
            stored: Stamp::default(),
            progress: Progress::Optional,
        }
    }

    /// Whether the item is a caller's request that may have been carried out, and has no response that says so.
    pub(crate) fn is_unanswered(&self) -> bool {
        matches!((self.location, self.progress), (Location::Request(_), Progress::Optional))
    }
}

/// The properties of a caller's request that its item lacks.
pub struct Request {
    /// The attempts that may have had an effect which no response reported.
    pub uncertain_attempts: usize,
    /// See [`callers::identity`]. `None` also if no other caller reports the same fact.
    pub identity: Option<Bytes>,
}

/// The items at one end of a flow, oldest first.
pub struct End {
    /// The items that are known.
    pub items: Vec<Item>,
    /// The reason why there may have been more items, as a sentence without its full stop.
    pub gap: Option<String>,
    /// The number of inputs that may exist without being known, such as requests of a caller that was killed. `None` if
    /// there is no bound, since a program may have died before it printed a fact.
    pub unreported: Option<usize>,
    /// The requests of callers, by the event at which their items are stored.
    pub requests: BTreeMap<EventId, Request>,
    /// The requests that are no outputs because a stub refused them, with their statuses.
    pub refused: Vec<(Item, u16)>,
    /// The rows that the query returned before the run.
    pub initial: Vec<Item>,
    /// Whether the odd inputs of `phases.odd_inputs` have been removed from the items.
    pub lacks_odd_inputs: bool,
    /// The inputs that `sent_by` has removed from the items.
    pub other_traffic: Vec<Item>,
}

impl End {
    /// See [`Request::identity`].
    pub(crate) fn identity(&self, item: &Item) -> Option<&Bytes> {
        self.requests.get(&item.stored.event)?.identity.as_ref()
    }

    /// See [`Request::uncertain_attempts`]. 0 for any other item.
    pub(crate) fn uncertain_attempts(&self, item: &Item) -> usize {
        self.requests.get(&item.stored.event).map_or(0, |request| request.uncertain_attempts)
    }
}

impl Default for End {
    fn default() -> End {
        End {
            items: Vec::new(),
            gap: None,
            unreported: Some(0),
            requests: BTreeMap::new(),
            refused: Vec::new(),
            initial: Vec::new(),
            lacks_odd_inputs: false,
            other_traffic: Vec::new(),
        }
    }
}
