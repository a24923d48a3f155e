//! Searches events by field, keyword, text and temporal order.

use std::fmt;
use std::str::FromStr;

use plan::{FaultType, System};
use trace::{DeadLetter, Event, EventId, EventKind, Name, Partition, QuorumRole, StopReason, ZabRole, message_id};

use super::facts::{Class, Severity, classify, offsets_of};
use super::queue::{message_in, queue_of};
use super::{Direction, Model};
use crate::system::Support;

/// A search keyword that matches certain events.
pub struct Named {
    /// The keyword as typed.
    pub word: &'static str,
    /// A description of the matching events.
    pub meaning: &'static str,
    test: fn(&EventKind) -> bool,
}

/// The keywords of a query. The names of fault kinds are keywords too.
pub const NAMED: &[Named] = &[
    Named {
        word: "violation",
        meaning: "an oracle's report",
        test: |kind| matches!(kind, EventKind::Violation { .. }),
    },
    Named { word: "fault", meaning: "a fault begins", test: |kind| matches!(kind, EventKind::FaultBegan { .. }) },
    Named { word: "healed", meaning: "a fault ends", test: |kind| matches!(kind, EventKind::FaultEnded { .. }) },
    Named {
        word: "partition",
        meaning: "a fault that cuts links begins",
        test: |kind| match kind {
            EventKind::FaultBegan { kind, .. } => FaultType::parse(kind.as_str()).is_some_and(FaultType::cuts_links),
            _ => false,
        },
    },
    Named {
        word: "crash",
        meaning: "a process dies",
        test: |kind| matches!(kind, EventKind::NodeStopped { reason } if *reason != StopReason::Exit),
    },
    Named {
        word: "restart",
        meaning: "a process starts again",
        test: |kind| matches!(kind, EventKind::NodeStarted { incarnation } if *incarnation > 0),
    },
    Named {
        word: "leader-change",
        meaning: "a partition gets a later leader epoch, or a queue gets a leader",
        test: |kind| {
            matches!(
                kind,
                EventKind::LeadershipDecided { leader_epoch: 1.., .. } | EventKind::QueueLeaderStarted { .. }
            )
        },
    },
    Named {
        word: "unclean",
        meaning: "a leader from outside the ISR is elected",
        test: |kind| matches!(kind, EventKind::LeadershipDecided { unclean: true, .. }),
    },
    Named {
        word: "isr-change",
        meaning: "an ISR is stored",
        test: |kind| matches!(kind, EventKind::IsrChanged { .. } | EventKind::LeadershipDecided { .. }),
    },
    Named {
        word: "controller-change",
        meaning: "a broker becomes the controller",
        test: |kind| matches!(kind, EventKind::ControllerElected { .. }),
    },
    Named {
        word: "election",
        meaning: "an ensemble member, a controller or a replica begins to lead",
        test: |kind| {
            matches!(
                kind,
                EventKind::ControllerElected { .. }
                    | EventKind::BecameLeader { .. }
                    | EventKind::ZabRoleChanged { role: ZabRole::Leading, .. }
                    | EventKind::RaftRoleChanged { role: QuorumRole::Leader, .. }
            )
        },
    },
    Named {
        word: "truncation",
        meaning: "a replica cuts its log",
        test: |kind| matches!(kind, EventKind::Truncated { .. }),
    },
    Named {
        word: "expiry",
        meaning: "a session expires",
        test: |kind| matches!(kind, EventKind::SessionEnded { expired: true, .. }),
    },
    Named {
        word: "timeout",
        meaning: "a request stays unanswered",
        test: |kind| matches!(kind, EventKind::RequestTimedOut { .. }),
    },
    Named { word: "loss", meaning: "a frame is dropped", test: |kind| matches!(kind, EventKind::FrameDropped(_)) },
    Named { word: "note", meaning: "a note is shown", test: |kind| matches!(kind, EventKind::NoteShown { .. }) },
    Named {
        word: "ack",
        meaning: "a record is acknowledged, or a consumer acknowledges a message",
        test: |kind| {
            matches!(
                kind,
                EventKind::RecordAcked { .. } | EventKind::MessageSettled { outcome: trace::Settlement::Ack, .. }
            )
        },
    },
    Named {
        word: "dead-letter",
        meaning: "a queue dead-letters a message",
        test: |kind| matches!(kind, EventKind::MessageRemoved { dead_letter, .. } if *dead_letter != DeadLetter::No),
    },
    Named {
        word: "refusal",
        meaning: "a broker refuses a write, an ISR or a control request",
        test: |kind| {
            matches!(
                kind,
                EventKind::ProduceRefused { .. }
                    | EventKind::IsrRefused { .. }
                    | EventKind::ControlRefused { .. }
                    | EventKind::MessageRefused { .. }
            )
        },
    },
];

/// The limit on events that [`Model::find_all`] examines. A full-text or temporal search takes a second or two for this
/// many.
const MAX_EVENTS_SEARCHED: usize = 20_000_000;

enum Term {
    Kind(String),
    Node(Name),
    Partition(Partition),
    Topic(Name),
    Queue(Name),
    Offset(i64),
    Time(u64, u64),
    Id(EventId),
    Class(Class),
    Severity(Severity),
    Named(&'static Named),
    FaultKind(FaultType),
    Text(String),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Order {
    After,
    Before,
}

/// A parsed search. See [`Query::examples`].
pub struct Query {
    terms: Vec<Term>,
    /// The `after` or `before` clause: its terms, and its window in ns.
    temporal_clause: Option<(Order, Vec<Term>, u64)>,
    text: String,
}

impl Query {
    /// Valid queries to show as help.
    pub fn examples() -> &'static [&'static str] {
        Support::of(System::default()).texts.event_searches
    }
}

impl FromStr for Query {
    type Err = String;

    fn from_str(text: &str) -> Result<Query, String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        if words.is_empty() {
            return Err("an empty search".into());
        }
        let within = words.iter().position(|word| *word == "within");
        let order = words.iter().position(|word| matches!(*word, "after" | "before"));
        let text = words.join(" ");
        let (Some(order), Some(within)) = (order, within) else {
            return Ok(Query { terms: terms(&words)?, temporal_clause: None, text });
        };
        if order == 0 || within <= order + 1 || within + 2 != words.len() {
            return Err("write A after B within 2s, or A before B within 2s".into());
        }
        let window = plan::Duration::parse(words[within + 1]).map_err(|problem| problem.message)?.nanos();
        let relation = if words[order] == "after" { Order::After } else { Order::Before };
        let temporal_clause = Some((relation, terms(&words[order + 1..within])?, window));
        Ok(Query { terms: terms(&words[..order])?, temporal_clause, text })
    }
}

impl fmt::Display for Query {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl fmt::Debug for Query {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Query({:?})", self.text)
    }
}

fn terms(words: &[&str]) -> Result<Vec<Term>, String> {
    words.iter().map(|word| term(word)).collect()
}

fn term(word: &str) -> Result<Term, String> {
    let lower = word.to_lowercase();
    if let Some((field, value)) = word.split_once(':') {
        let number = || value.parse::<i64>().map_err(|_| format!("`{value}` is not a number; `{field}:` needs one"));
        match field {
            "kind" => return kind(value),
            "node" => return Ok(Term::Node(Name::new(value))),
            "topic" => return Ok(Term::Topic(Name::new(value))),
            "queue" => return Ok(Term::Queue(Name::new(value))),
            "partition" => {
                let parts = value.rsplit_once('/').and_then(|(topic, index)| Some((topic, index.parse().ok()?)));
                let (topic, index) = parts.ok_or_else(|| format!("`{value}` is not a partition: write TOPIC/INDEX"))?;
                return Ok(Term::Partition(Partition::new(topic, index)));
            }
            "offset" => return number().map(Term::Offset),
            "id" => return number().map(|id| Term::Id(EventId(id.max(0) as u64))),
            "at" => return time_range(value),
            "class" => {
                let found = Class::ALL.into_iter().find(|class| class.name().eq_ignore_ascii_case(value));
                return found.map(Term::Class).ok_or_else(|| one_of(value, &Class::ALL.map(Class::name)));
            }
            "severity" => {
                let found = Severity::ALL.into_iter().find(|severity| severity.name().eq_ignore_ascii_case(value));
                return found.map(Term::Severity).ok_or_else(|| one_of(value, &Severity::ALL.map(Severity::name)));
            }
            _ => {}
        }
    }
    if let Some(named) = NAMED.iter().find(|named| named.word == lower) {
        return Ok(Term::Named(named));
    }
    if let Some(fault_type) = FaultType::parse(&lower) {
        return Ok(Term::FaultKind(fault_type));
    }
    let kind = EventKind::names().iter().any(|name| name.eq_ignore_ascii_case(word));
    Ok(if kind { Term::Kind(lower) } else { Term::Text(lower) })
}

fn kind(value: &str) -> Result<Term, String> {
    let names = EventKind::names();
    if names.iter().any(|name| name.eq_ignore_ascii_case(value)) {
        return Ok(Term::Kind(value.to_lowercase()));
    }
    let is_similar = |name: &&&str| !value.is_empty() && name.to_lowercase().contains(&value.to_lowercase());
    let similar_names: Vec<&str> = names.iter().filter(is_similar).copied().collect();
    match similar_names.as_slice() {
        [] => Err(format!("there is no kind `{value}`; there are Truncated, BecameLeader, NodeStopped and others")),
        similar_names => Err(format!(
            "there is no kind `{value}`; there is {}",
            similar_names[..similar_names.len().min(4)].join(", ")
        )),
    }
}

fn one_of(value: &str, names: &[&str]) -> String {
    format!("`{value}` is not one of {}", names.join(", "))
}

fn time_range(value: &str) -> Result<Term, String> {
    let time = |text: &str| match plan::Duration::parse(text) {
        Ok(time) => Ok(time.nanos()),
        Err(_) => Err(format!("`{text}` is not a time: write 12.5s")),
    };
    match value.split_once("..") {
        Some((from, to)) => {
            let from = if from.is_empty() { 0 } else { time(from)? };
            Ok(Term::Time(from, if to.is_empty() { u64::MAX } else { time(to)? }))
        }
        None => {
            let from = time(value)?;
            Ok(Term::Time(from, from.saturating_add(1_000_000_000)))
        }
    }
}

/// Query terms prepared for one model, so that most events are rejected by their kind's number alone.
struct Matcher<'a> {
    terms: &'a [Term],
    kinds: [bool; 256],
    /// Whether the kind alone decides a match.
    by_kind: bool,
}

impl<'a> Matcher<'a> {
    fn new(model: &Model, terms: &'a [Term]) -> Matcher<'a> {
        let mut kinds = [true; 256];
        let kind_names_in_query = terms.iter().filter_map(|term| match term {
            Term::Kind(name) => Some(name.as_str()),
            _ => None,
        });
        for name in kind_names_in_query {
            for (kind, known) in model.index().kind_names().enumerate() {
                kinds[kind] &= known.eq_ignore_ascii_case(name);
            }
        }
        // A fault's name can only match these kinds, so reject all others early.
        let fault = terms.iter().any(|term| matches!(term, Term::FaultKind(_)));
        if fault {
            for (kind, known) in model.index().kind_names().enumerate() {
                kinds[kind] &= matches!(known, "FaultBegan" | "NodeStopped");
            }
        }
        let by_kind = terms.iter().all(|term| matches!(term, Term::Kind(_)));
        Matcher { terms, kinds, by_kind }
    }

    fn matches(&self, model: &Model, index: usize) -> bool {
        if !self.kinds[usize::from(model.index().kinds()[index])] {
            return false;
        }
        self.by_kind || self.terms.iter().all(|term| term.matches(model.system(), &model.events()[index]))
    }
}

impl Term {
    fn matches(&self, system: System, event: &Event) -> bool {
        match self {
            Term::Kind(name) => event.kind.name().eq_ignore_ascii_case(name),
            Term::Node(node) => event.node == *node,
            Term::Partition(partition) => event.kind.partition() == Some(*partition),
            Term::Topic(topic) => event.kind.partition().is_some_and(|partition| partition.topic == *topic),
            Term::Queue(queue) => queue_of(&event.kind) == Some(*queue),
            Term::Offset(offset) => offsets_of(&event.kind).is_some_and(|(from, to)| (from..to).contains(offset)),
            Term::Time(from, to) => (*from..*to).contains(&event.at),
            Term::Id(id) => event.id == *id,
            Term::Class(class) => classify(&event.kind).0 == *class,
            Term::Severity(min_severity) => classify(&event.kind).1 >= *min_severity,
            Term::Named(named) => (named.test)(&event.kind),
            Term::FaultKind(wanted) => {
                matches!(&event.kind, EventKind::FaultBegan { kind, .. } if FaultType::parse(kind.as_str()) == Some(*wanted))
            }
            Term::Text(text) => contains(system, event, text),
        }
    }
}

/// Whether the node's name or the event's description contains `text`, which must be lowercase, or the event is about
/// the message with that name.
fn contains(system: System, event: &Event, text: &str) -> bool {
    message_in(event).is_some_and(|id| id == message_id(text.as_bytes()))
        || event.node.as_str().contains(text)
        || super::wording::describe_kind(system, &event.kind).to_lowercase().contains(text)
}

struct Search<'a> {
    model: &'a Model,
    matcher: Matcher<'a>,
    temporal_clause: Option<(Order, Matcher<'a>, u64)>,
}

impl<'a> Search<'a> {
    fn new(model: &'a Model, query: &'a Query) -> Search<'a> {
        let temporal_clause =
            query.temporal_clause.as_ref().map(|(order, terms, window)| (*order, Matcher::new(model, terms), *window));
        Search { model, matcher: Matcher::new(model, &query.terms), temporal_clause }
    }

    fn matches(&self, index: usize) -> bool {
        if !self.matcher.matches(self.model, index) {
            return false;
        }
        let Some((order, other, window)) = &self.temporal_clause else { return true };
        let at = self.model.at(index);
        let matches_clause = |candidate: &usize| other.matches(self.model, *candidate);
        match order {
            Order::After => {
                let first = at.checked_sub(*window).map_or(0, |from| match from.checked_sub(1) {
                    Some(before) => self.model.first_after(before),
                    None => 0,
                });
                (first..index).rev().any(|candidate| matches_clause(&candidate))
            }
            Order::Before => {
                let end = self.model.first_after(at.saturating_add(*window));
                (index + 1..end).any(|candidate| matches_clause(&candidate))
            }
        }
    }
}

impl Model {
    /// The nearest match strictly after or before `from`. Does not wrap around.
    pub fn find(&self, query: &Query, from: usize, direction: Direction) -> Option<usize> {
        let search = Search::new(self, query);
        match direction {
            Direction::Forward => (from.saturating_add(1)..self.len()).find(|index| search.matches(*index)),
            Direction::Backward => (0..from.min(self.len())).rev().find(|index| search.matches(*index)),
        }
    }

    /// The indexes of up to `limit` matches, in order.
    pub fn find_all(&self, query: &Query, limit: usize) -> Vec<u32> {
        let search = Search::new(self, query);
        let indexes = 0..self.len().min(MAX_EVENTS_SEARCHED);
        indexes.filter(|index| search.matches(*index)).take(limit).map(|index| index as u32).collect()
    }
}
