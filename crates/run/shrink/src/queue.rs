//! Generates smaller candidates from a plan for a queue broker. A plan for Kafka has none of them.

use plan::{FailurePolicy, Plan, Queueing, RedeliveryPolicy};

use crate::reductions::candidate_with;

/// Removes a queue, an exchange or a topic of ActiveMQ with its bindings, or one binding.
pub fn smaller_topology(plan: &Plan) -> Vec<Plan> {
    let queueing = plan.queueing();
    let queues = queueing.declared_queues().map(|queue| candidate_with(plan, |plan| remove_queue(plan, &queue.name)));
    let exchanges = queueing.exchanges.iter().map(|it| candidate_with(plan, |plan| remove_exchange(plan, &it.name)));
    let bindings = (0..queueing.bindings.len())
        .map(|index| candidate_with(plan, |plan| drop(queueing_of(plan).bindings.remove(index))));
    queues.chain(exchanges).chain(bindings).flatten().collect()
}

fn queueing_of(plan: &mut Plan) -> &mut Queueing {
    plan.queueing_mut().expect("only a plan with queues has these reductions")
}

fn remove_queue(plan: &mut Plan, name: &str) {
    queueing_of(plan).queues.retain(|queue| queue.name != name);
    queueing_of(plan).bindings.retain(|binding| binding.to_exchange || binding.destination != name);
    plan.consumers.iter_mut().for_each(|consumer| consumer.topics.retain(|queue| queue != name));
    plan.consumers.retain(|consumer| !consumer.topics.is_empty());
}

fn remove_exchange(plan: &mut Plan, name: &str) {
    queueing_of(plan).exchanges.retain(|exchange| exchange.name != name);
    queueing_of(plan).bindings.retain(|it| it.exchange != name && !(it.to_exchange && it.destination == name));
    let subscriptions = plan.queueing().subscriptions.iter().filter(|(_, it)| it.topic == name);
    for queue in subscriptions.map(|(queue, _)| queue.clone()).collect::<Vec<_>>() {
        remove_queue(plan, &queue);
    }
    plan.consumers
        .iter_mut()
        .flat_map(|it| &mut it.receiver)
        .for_each(|receiver| receiver.topics.retain(|topic| topic != name));
}

/// Removes a consumer's failures or its selector, or one argument of a queue.
pub fn fewer_options(plan: &Plan) -> Vec<Plan> {
    let mut smaller = Vec::new();
    for index in (0..plan.consumers.len()).filter(|index| plan.consumers[*index].subscriber.is_some()) {
        smaller.extend(candidate_with(plan, |plan| {
            let consumer = &mut plan.consumers[index];
            consumer.failures = FailurePolicy::of_queues();
            if let Some(receiver) = &mut consumer.receiver {
                receiver.redelivery.delay = RedeliveryPolicy::default().delay;
            }
        }));
    }
    for index in 0..plan.consumers.len() {
        smaller.extend(candidate_with(plan, |plan| {
            plan.consumers[index].receiver.iter_mut().for_each(|it| it.selector = None)
        }));
    }
    for (index, queue) in plan.queueing().queues.iter().enumerate() {
        for name in queue.arguments.keys() {
            smaller.extend(candidate_with(plan, |plan| drop(queueing_of(plan).queues[index].arguments.remove(name))));
        }
    }
    smaller
}

/// Moves the queues and clients of a removed broker to the remaining ones.
pub fn fit_to_brokers(plan: &mut Plan) {
    let count = plan.machines().brokers;
    for queue in plan.queueing_mut().into_iter().flat_map(|queueing| &mut queueing.queues) {
        queue.leader = queue.leader.min(count);
    }
    let of_publishers = plan.producers.iter_mut().flat_map(|it| &mut it.publisher).map(|it| &mut it.brokers);
    for brokers in
        of_publishers.chain(plan.consumers.iter_mut().flat_map(|it| &mut it.subscriber).map(|it| &mut it.brokers))
    {
        brokers.retain(|id| *id <= count);
    }
}

#[cfg(test)]
mod tests {
    use crate::{Failure, Runner, Search, ShrinkTarget, Size};

    use super::*;

    const FANOUT: &str = r#"
        schema = 1
        name = "fanout"
        intent = "Two queues get each message."
        seed = 1
        cluster = { system = "rabbitmq", brokers = 3 }
        queue = [{ name = "mail", leader = 3, arguments = { x-delivery-limit = 5 } }, { name = "audit" }]
        binding = [{ exchange = "amq.fanout", queue = "mail" }, { exchange = "amq.fanout", queue = "audit" }]
        producer = [{ name = "shop", exchange = "amq.fanout", rate = "4/s", brokers = [3, 1] }]
        consumer = [{ name = "mailer", queues = ["mail"], fails = "5%" }, { name = "archive", queues = ["audit"] }]
    "#;

    /// Reports a failure for every plan in which a message can reach the queue `mail`.
    struct NeedsMail;

    impl Runner for NeedsMail {
        fn failure(&mut self, plan: &Plan, _: &str) -> Option<Failure> {
            plan.has_writer("mail").then(Failure::default)
        }
    }

    fn shrink(signature: &str) -> Plan {
        let plan = scenario::parse_plan("plan.toml", FANOUT).unwrap_or_else(|error| panic!("{error}"));
        let target = ShrinkTarget { wanted: signature.into(), schedules: 1 };
        Search::new(target, vec![NeedsMail], 1_000).expect("the signature can be shrunk").shrink(plan)
    }

    #[test]
    fn shrinking_removes_the_queues_brokers_and_options_that_the_failure_does_not_need() {
        let small = shrink("lost-write/confirmed");
        assert!(Size::of(&small).to_string().ends_with("1 client, 1 queue, 1 broker"), "{}", Size::of(&small));
        assert!(small.queueing().queues[0].arguments.is_empty());
        assert_eq!(scenario::parse_plan("plan.toml", &small.to_toml()).ok(), Some(small));
    }

    const TOPICS: &str = r#"
        schema = 1
        name = "topics"
        intent = "Two services subscribe."
        seed = 1
        cluster = { system = "activemq", brokers = 2 }
        queue = [{ name = "Consumer.A.VirtualTopic.V" }]
        topic = [{ name = "VirtualTopic.V" }, { name = "news" }]
        producer = [{ name = "shop", topic = "VirtualTopic.V", rate = "4/s", headers = { region = "eu" } }]
        consumer = [
            { name = "mailer", count = 2, topics = ["news", "VirtualTopic.V"], selector = "region = 'eu'", client = "jms" },
            { name = "reader", topics = ["news"] },
        ]
        fault = [{ at = "1s", kind = "add-member", consumer = "mailer" }]
    "#;

    /// Reports a failure for every plan in which a message can reach one subscription.
    struct NeedsSubscription;

    impl Runner for NeedsSubscription {
        fn failure(&mut self, plan: &Plan, _: &str) -> Option<Failure> {
            assert_eq!(scenario::parse_plan("plan.toml", &plan.to_toml()).ok().as_ref(), Some(plan));
            plan.has_writer("mailer-0:VirtualTopic.V").then(Failure::default)
        }
    }

    #[test]
    fn shrinking_removes_the_topics_subscriptions_and_selectors_that_the_failure_does_not_need() {
        let plan = scenario::parse_plan("plan.toml", TOPICS).unwrap_or_else(|error| panic!("{error}"));
        let target = ShrinkTarget { wanted: "lost-write".into(), schedules: 1 };
        let small = Search::new(target, vec![NeedsSubscription], 1_000).expect("a loss can be shrunk").shrink(plan);
        assert!(Size::of(&small).to_string().ends_with("2 clients, 1 queue, 1 broker"), "{}", Size::of(&small));
        assert_eq!(
            (small.queueing().exchanges.len(), &small.consumers[0].receiver.as_ref().unwrap().selector),
            (1, &None)
        );
    }

    #[test]
    fn a_loss_for_lack_of_a_route_keeps_its_topology() {
        assert_eq!(shrink("lost-write/unroutable").queueing().bindings.len(), 2);
    }
}
