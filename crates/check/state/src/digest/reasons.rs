//! Collects the story's lines about the connections and channels that a broker closed, the requests that it
//! refused, and the limits that it applied.

use sorted::Map;
use trace::{Event, EventKind, Name, broker_id};

use super::summary;
use crate::story::Statement;

/// The lines of one chapter, by their subject and their setting or error.
#[derive(Default)]
pub(crate) struct BrokerReasons(Map<(Name, String), Occurrences>);

/// The first event of a kind, and the number of such events.
struct Occurrences {
    at: u64,
    text: String,
    count: u64,
}

impl BrokerReasons {
    pub fn observe(&mut self, event: &Event) {
        // A client records the errors that it gets too.
        let is_broker = || broker_id(event.node).is_some();
        let (subject, (key, text)) = match &event.kind {
            EventKind::LimitReached { setting, subject, text } => {
                (subject, (setting.to_string(), format!("{text} ({setting})")))
            }
            EventKind::AmqpException { peer, code, closes_connection, text } if is_broker() => {
                (peer, describe_close(if *closes_connection { "connection" } else { "channel" }, code, text))
            }
            EventKind::AmqpError { peer, condition, closes_connection, text } if is_broker() => {
                let closed = if *closes_connection { "connection" } else { "link or session" };
                (peer, describe_close(closed, condition, text))
            }
            EventKind::ClientDropped { peer, reason } => {
                (peer, (reason.to_string(), format!("connection closed by the broker: {reason}")))
            }
            EventKind::RequestRefused { peer, reason } => {
                (peer, (reason.to_string(), format!("refused by the broker: {reason}")))
            }
            _ => return,
        };
        self.0.entry((*subject, key)).or_insert(Occurrences { at: event.at, text, count: 0 }).count += 1;
    }

    pub fn start_chapter(&mut self) {
        self.0.clear();
    }

    /// The chapter's lines with their times.
    pub fn render(&self) -> Vec<(u64, Statement)> {
        summary::of_alike(self.0.iter().map(|((subject, key), Occurrences { at, text, count })| match count {
            1 => (key, (*at, Statement::change_of(subject, text))),
            _ => (key, (*at, Statement::change_of(subject, format!("{text}, {count} times")))),
        }))
    }
}

/// Returns the key and the text of a line. Errors that differ only in numbers, such as a delivery tag, share a line.
fn describe_close(closed: &str, error: &dyn std::fmt::Display, reason: &str) -> (String, String) {
    let text = format!("{closed} closed by the broker with {error}: {}", first_sentence(reason));
    (text.replace(|it: char| it.is_ascii_digit(), ""), text)
}

/// The start of a text that a broker sent to its client: `reply-text` of AMQP 0-9-1, or an error's `description` of AMQP 1.0.
/// These are in the words of RabbitMQ and ActiveMQ, which a simulated broker repeats, and the protocols give them no parts.
fn first_sentence(wire_text: &str) -> &str {
    wire_text.split_once(". ").map_or(wire_text, |(first, _)| first)
}
