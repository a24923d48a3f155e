//! The AMQP methods that a `hold` fault can delay.

use crate::Problem;

/// The methods that built-in clients and brokers exchange while a scenario runs.
#[rustfmt::skip]
pub(super) const NAMES: &[&str] = &[
    "connection.open", "channel.open", "queue.declare", "queue.bind", "confirm.select", "basic.qos", "basic.consume",
    "basic.cancel", "basic.publish", "basic.return", "basic.deliver", "basic.ack", "basic.nack", "basic.reject",
];

const ONLY_FROM_BROKERS: [&str; 2] = ["basic.deliver", "basic.return"];
const FROM_BOTH: [&str; 3] = ["basic.ack", "basic.nack", "basic.cancel"];

/// Checks that a `hold` fault names frames that exist: `response` selects the frames to clients.
pub(crate) fn check_hold(method: &str, response: bool) -> Result<(), Problem> {
    if ONLY_FROM_BROKERS.contains(&method) && !response {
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
