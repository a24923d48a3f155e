//! Parses deep links: `--at violation:1`, `--at 12.5s`, `--at event:48211`, `--focus orders/0`, `--focus orders/0:283`.

use std::fmt;
use std::str::FromStr;

use trace::{EventId, Name, Partition};

/// A point in a run, as given to `--at`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum At {
    /// The event that committed the n-th violation, counted from 1.
    Violation(usize),
    /// A simulated time, ns.
    Time(u64),
    /// An event by its id.
    Event(EventId),
}

impl FromStr for At {
    type Err = String;

    fn from_str(text: &str) -> Result<At, String> {
        let invalid = || format!("`{text}` is not an instant: write violation:1, event:48211 or a time such as 12.5s");
        match text.trim().split_once(':') {
            Some(("violation", number)) => {
                number.parse().ok().filter(|number| *number > 0).map(At::Violation).ok_or_else(invalid)
            }
            Some(("event", id)) => id.parse().map(|id| At::Event(EventId(id))).map_err(|_| invalid()),
            Some(_) => Err(invalid()),
            None => plan::Duration::parse(text.trim()).map(|time| At::Time(time.nanos())).map_err(|_| invalid()),
        }
    }
}

impl fmt::Display for At {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            At::Violation(number) => write!(f, "violation:{number}"),
            At::Time(time) => {
                let text = format!("{}.{:09}", time / 1_000_000_000, time % 1_000_000_000);
                write!(f, "{}s", text.trim_end_matches('0').trim_end_matches('.'))
            }
            At::Event(id) => write!(f, "event:{id}"),
        }
    }
}

/// A selection, as given to `--focus`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FocusLink {
    /// A partition: `orders/0`.
    Partition(Partition),
    /// An offset and the record stored there: `orders/0:283`.
    Offset(Partition, i64),
    /// A node: `broker-1`. In a trace of queues also a queue or a message: `mail`, `shop-0:17`.
    Node(Name),
    /// A queue whose name could mean something else: `queue:shop/mail`.
    Queue(Name),
}

impl FromStr for FocusLink {
    type Err = String;

    fn from_str(text: &str) -> Result<FocusLink, String> {
        let text = text.trim();
        if let Some(queue) = text.strip_prefix("queue:") {
            return Ok(FocusLink::Queue(Name::new(queue)));
        }
        match text.rsplit_once('/') {
            Some((topic, suffix)) if !topic.is_empty() => {
                let (index, offset) = suffix.split_once(':').map_or((suffix, None), |(index, at)| (index, Some(at)));
                let partition =
                    index.parse().ok().filter(|index| *index >= 0).map(|index| Partition::new(topic, index));
                let offset = offset.map(|offset| offset.parse().ok().filter(|offset| *offset >= 0));
                match (partition, offset) {
                    (Some(partition), None) => Ok(FocusLink::Partition(partition)),
                    (Some(partition), Some(Some(offset))) => Ok(FocusLink::Offset(partition, offset)),
                    _ => Err(format!(
                        "`{text}` is not a partition: write orders/0, or orders/0:283 for the record there"
                    )),
                }
            }
            _ if text.is_empty() => Err("write a partition (orders/0) or a node (broker-1)".into()),
            _ => Ok(FocusLink::Node(Name::new(text))),
        }
    }
}

impl fmt::Display for FocusLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FocusLink::Partition(partition) => write!(f, "{partition}"),
            FocusLink::Offset(partition, offset) => write!(f, "{partition}:{offset}"),
            FocusLink::Node(node) => write!(f, "{node}"),
            FocusLink::Queue(queue) => write!(f, "queue:{queue}"),
        }
    }
}
