//! Warns about settings of brokers that no service of the scenario can notice.

use plan::{ActiveMqClient, Plan, Problem};

use crate::lint::warnings::Warnings;

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    let has_client = |wanted| plan.activemq_clients().any(|(_, client)| client == wanted);
    let has_openwire = plan.activemq_clients().any(|(_, client)| matches!(client, ActiveMqClient::OpenWire { .. }));
    let has_jms_producer = plan.producers.iter().any(|it| it.activemq_client == ActiveMqClient::Jms);
    let has_non_persistent = plan.producers.iter().flat_map(|it| &it.publisher).any(|it| !it.persistent);
    let has_plain_subscriber = plan.consumers.iter().flat_map(|it| &it.receiver).any(|it| !it.durable);
    let needs = [
        ("maxFailoverProducersToTrack", has_jms_producer, "producer with client = \"jms\""),
        (
            "wireFormat.maxInactivityDuration",
            has_client(ActiveMqClient::Jms) || has_openwire,
            "service with client = \"jms\"",
        ),
        ("wireFormat.idleTimeout", has_client(ActiveMqClient::Amqp), "service with client = \"amqp\""),
        ("tempUsage.limit", has_non_persistent, "producer with persistent = false"),
        ("constantPendingMessageLimitStrategy.limit", has_plain_subscriber, "consumer with durable = false"),
    ];
    let is_given = |setting| (1..=plan.machines().brokers).any(|id| plan.machines().broker_config(id).gives(setting));
    // A scenario without services is for clients of the user's own, as is one with programs.
    let has_services = plan.clients().next().is_some() && !plan.has_programs();
    for (setting, _, needed) in needs.into_iter().filter(|(it, is_met, _)| has_services && !is_met && is_given(it)) {
        let message = format!("`{setting}` has no effect: the scenario has no {needed}");
        let paths = [format!("cluster.config.{setting}"), "cluster".into()];
        warnings.add(&paths, Problem::with_help(message, "leave the setting out, or add one"));
    }
}
