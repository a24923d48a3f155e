//! Lists the frames that a RabbitMQ plan exchanges, for `holds = "all"`.

use plan::events::Cause;
use plan::queue::events::{CONSUMER_RESTART, any_of, message_period};
use plan::rabbitmq::events::{ELECTION, HANDOVER, OWNER_RECONNECTION, count_groups, count_owned, has_quorum_queue};
use plan::{Plan, Selector};

use crate::draw::generator::{Side, UsedApi, other};

pub(super) fn used_apis(plan: &Plan) -> Vec<UsedApi> {
    let (period, mut apis) = (message_period(plan), Vec::new());
    let mut of_client = |client: &str, api, side, cause| {
        // A client that the cause restarts must be among the senders.
        let from = if matches!(cause, Cause::Traffic) { any_of(client) } else { Selector::Group("clients".into()) };
        apis.push(UsedApi { api, from, to: Selector::Group("brokers".into()), side, cause, period });
    };
    for producer in &plan.producers {
        of_client(&producer.name, "basic.publish", Side::Request, Cause::Traffic);
        if producer.publisher.as_ref().is_some_and(|it| it.confirms) {
            of_client(&producer.name, "basic.ack", Side::Response, Cause::Traffic);
        }
    }
    for consumer in &plan.consumers {
        let name = &consumer.name;
        of_client(name, "basic.deliver", Side::Response, Cause::Traffic);
        of_client(name, "basic.ack", Side::Request, Cause::Traffic);
        if consumer.failures.can_fail() {
            of_client(name, "basic.nack", Side::Request, Cause::Traffic);
        }
        for api in ["connection.open", "basic.consume"] {
            of_client(name, api, Side::Request, CONSUMER_RESTART);
        }
        if count_owned(plan) > 0 {
            of_client(name, "queue.declare", Side::Request, OWNER_RECONNECTION);
        }
    }
    let (has_peers, has_elections) = (plan.machines().brokers > 1, count_groups(plan) > 0);
    let (replicates, is_consumed) = (has_peers && has_quorum_queue(plan), has_peers && !plan.consumers.is_empty());
    let between_brokers: [(bool, &[&'static str], Cause); 7] = [
        (has_peers, &["Enqueue", "Confirm"], Cause::Traffic),
        (is_consumed, &["Deliver", "Settle"], Cause::Traffic),
        (is_consumed, &["Consume", "ChannelDown"], CONSUMER_RESTART),
        (replicates, &["AppendEntries", "AppendEntriesReply"], Cause::Traffic),
        (has_elections, &["PreVote", "RequestVote", "LeaderChange"], ELECTION),
        (has_elections, &["TimeoutNow"], HANDOVER),
        (
            has_peers && count_owned(plan) > 0 && !plan.queueing().is_rabbitmq_3(),
            &["MetadataCommand"],
            OWNER_RECONNECTION,
        ),
    ];
    for (_, names, cause) in between_brokers.into_iter().filter(|(is_used, ..)| *is_used) {
        let (from, to) = match cause {
            Cause::Traffic => (any_of("brokers"), other("brokers")),
            // The sender of a rare message is not known beforehand.
            _ => (Selector::Group("brokers".into()), Selector::Group("brokers".into())),
        };
        apis.extend(names.iter().map(|api| UsedApi {
            api,
            from: from.clone(),
            to: to.clone(),
            side: Side::Request,
            cause,
            period,
        }));
    }
    apis
}
