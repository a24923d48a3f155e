//! The AMQP methods, and the messages between brokers, that a `hold` fault can delay.

use crate::Problem;

/// The methods that built-in clients and brokers exchange while a scenario runs, and the messages between brokers.
#[rustfmt::skip]
pub(super) const NAMES: &[&str] = &[
    "connection.open", "channel.open", "queue.declare", "queue.bind", "confirm.select", "basic.qos", "basic.consume",
    "basic.cancel", "basic.publish", "basic.return", "basic.deliver", "basic.ack", "basic.nack", "basic.reject",
    "PreVote", "RequestVote", "TimeoutNow", "AppendEntries", "AppendEntriesReply", "LeaderChange", "MetadataCommand",
    "Enqueue", "Confirm", "Consume", "Deliver", "Settle", "ChannelDown",
];

/// Whether this is a message between brokers. The name of an AMQP method has its class and a dot.
pub fn is_between_brokers(api: &str) -> bool {
    NAMES.contains(&api) && !api.contains('.')
}

const ONLY_FROM_BROKERS: [&str; 2] = ["basic.deliver", "basic.return"];
const FROM_BOTH: [&str; 3] = ["basic.ack", "basic.nack", "basic.cancel"];

/// Checks that a `hold` fault names frames that exist: `response` selects the frames to clients.
pub fn check_hold(method: &str, response: bool) -> Result<(), Problem> {
    if is_between_brokers(method) && response {
        Err(Problem::with_help(
            format!("{method} goes from `from` to `to`, and has no response"),
            "leave `response` out",
        ))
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
