//! The AMQP methods that a `hold` fault can delay.

use crate::{Problem, Selector};

/// The methods that built-in clients and brokers exchange while a scenario runs.
#[rustfmt::skip]
pub(super) const NAMES: &[&str] = &[
    "connection.open", "channel.open", "queue.declare", "queue.bind", "confirm.select", "basic.qos", "basic.consume",
    "basic.cancel", "basic.publish", "basic.return", "basic.deliver", "basic.ack", "basic.nack", "basic.reject",
];

const ONLY_FROM_BROKERS: [&str; 2] = ["basic.deliver", "basic.return"];
const FROM_BOTH: [&str; 3] = ["basic.ack", "basic.nack", "basic.cancel"];

/// Checks that a `hold` fault names frames that exist: `from` are clients, and `response` selects the frames to them.
pub(crate) fn check_hold(method: &str, from: &Selector, response: bool) -> Result<(), Problem> {
    let mut from_broker = false;
    from.walk(&mut |part| {
        from_broker |= match part {
            Selector::Node(name) => name.rsplit_once('-').is_some_and(|(stem, _)| stem == "broker"),
            Selector::Group(name) => name == "brokers",
            _ => matches!(part, Selector::QueueLeader(_) | Selector::QueueFollower(_) | Selector::MetadataLeader),
        }
    });
    if from_broker {
        let help =
            "write the clients in `from` and the brokers in `to`; response = true selects the frames that brokers send";
        Err(Problem::with_help("`from` of a `hold` must be clients", help))
    } else if ONLY_FROM_BROKERS.contains(&method) && !response {
        Err(Problem::with_help(format!("only brokers send {method}"), "add response = true"))
    } else if response
        && NAMES.contains(&method)
        && !ONLY_FROM_BROKERS.contains(&method)
        && !FROM_BOTH.contains(&method)
    {
        Err(Problem::with_help(
            format!("only clients send {method}"),
            "leave `response` out; a confirm is the broker's basic.ack",
        ))
    } else {
        Ok(())
    }
}
