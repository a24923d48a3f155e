//! Warns about settings of brokers that no service of the scenario can notice.

use plan::{ClientKind, Plan, Problem, WireProtocol};

use crate::lint::warnings::Warnings;

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    let queueing = &plan.queueing;
    let has_client = |kind| {
        queueing.client_kinds.iter().any(|(name, it)| *it == kind && !queueing.native_clients.contains_key(name))
    };
    let has_openwire = queueing.native_clients.values().any(|it| it.protocol == WireProtocol::OpenWire);
    let has_jms_producer = plan.producers.iter().any(|it| queueing.client_kind(&it.name) == ClientKind::Jms);
    let has_non_persistent = queueing.publishers.iter().any(|it| !it.persistent);
    let has_plain_subscriber = queueing.receivers.iter().any(|it| !it.durable);
    let needs = [
        ("maxFailoverProducersToTrack", has_jms_producer, "producer with client = \"jms\""),
        (
            "wireFormat.maxInactivityDuration",
            has_client(ClientKind::Jms) || has_openwire,
            "service with client = \"jms\"",
        ),
        ("wireFormat.idleTimeout", has_client(ClientKind::Amqp), "service with client = \"amqp\""),
        ("tempUsage.limit", has_non_persistent, "producer with persistent = false"),
        ("constantPendingMessageLimitStrategy.limit", has_plain_subscriber, "consumer with durable = false"),
    ];
    let is_given = |setting| (1..=plan.cluster.brokers).any(|id| plan.cluster.broker_config(id).gives(setting));
    // A scenario without services is for clients of the user's own, as is one with programs.
    let has_services = plan.clients().next().is_some() && plan.programs.is_empty();
    for (setting, _, needed) in needs.into_iter().filter(|(it, is_met, _)| has_services && !is_met && is_given(it)) {
        let message = format!("`{setting}` has no effect: the scenario has no {needed}");
        let paths = [format!("cluster.config.{setting}"), "cluster".into()];
        warnings.add(&paths, Problem::with_help(message, "leave the setting out, or add one"));
    }
}
