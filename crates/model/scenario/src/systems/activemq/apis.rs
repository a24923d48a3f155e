//! Lists the frames that a `hold` fault can delay in an ActiveMQ cluster, and those that a plan exchanges.

use plan::activemq::STORE;
use plan::activemq::events::TAKEOVER;
use plan::events::Cause;
use plan::queue::events::{CONSUMER_RESTART, any_of, message_period};
use plan::{Plan, Problem, Selector};

use crate::draw::generator::{Side, UsedApi};

const TO_STORE: [&str; 3] = ["Acquire", "Read", "Write"];
const FROM_STORE: [&str; 2] = ["Granted", "Done"];

/// Whether brokers exchange this frame with the store.
pub(crate) fn is_of_store(api: &str) -> bool {
    TO_STORE.contains(&api) || FROM_STORE.contains(&api)
}

/// Checks that a `hold` fault names frames that exist: `response` selects the frames that the store sends.
pub(crate) fn check_hold(api: &str, response: bool) -> Result<(), Problem> {
    match response {
        false if FROM_STORE.contains(&api) => {
            Err(Problem::with_help(format!("only the store sends {api}"), "add response = true"))
        }
        true if TO_STORE.contains(&api) => {
            Err(Problem::with_help(format!("only brokers send {api}"), "leave `response` out"))
        }
        _ => Ok(()),
    }
}

/// The frames for `holds = "all"`.
pub(super) fn used_apis(plan: &Plan) -> Vec<UsedApi> {
    let (period, group) = (message_period(plan), |name: &str| Selector::Group(name.into()));
    let used = |api, from, to: &str, side, cause| UsedApi { api, from, to: group(to), side, cause, period };
    let producers = plan.producers.iter().map(|it| (&it.name, "transfer", "disposition"));
    let consumers = plan.consumers.iter().map(|it| (&it.name, "disposition", "transfer"));
    let mut apis = Vec::new();
    for (client, sent, received) in producers.chain(consumers) {
        apis.push(used(sent, any_of(client), "brokers", Side::Request, Cause::Traffic));
        apis.push(used(received, any_of(client), "brokers", Side::Response, Cause::Traffic));
    }
    for consumer in &plan.consumers {
        apis.push(used("flow", any_of(&consumer.name), "brokers", Side::Request, Cause::Traffic));
        for api in ["open", "attach"] {
            apis.push(used(api, group("clients"), "brokers", Side::Both, Cause::AnyOf(&[CONSUMER_RESTART, TAKEOVER])));
        }
    }
    let of_store = [
        ("Write", Side::Request, Cause::Traffic),
        ("Done", Side::Response, Cause::Traffic),
        ("Acquire", Side::Request, TAKEOVER),
        ("Granted", Side::Response, TAKEOVER),
        ("Read", Side::Request, TAKEOVER),
    ];
    apis.extend(of_store.map(|(api, side, cause)| used(api, group("brokers"), STORE, side, cause)));
    apis
}
