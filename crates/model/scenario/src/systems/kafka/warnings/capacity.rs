//! Warns about settings that the cluster cannot satisfy.

use plan::{Config, Duration, OFFSETS_TOPIC, Plan, Problem, TRANSACTIONS_TOPIC};

use super::Warnings;
use crate::lint::warnings::cluster_setting_paths;

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    check_racks(plan, warnings);
    check_creation_settings(plan, warnings);
    let transactional = transactional_producers(plan);
    if !transactional.is_empty() {
        check_transactions_topic(plan, warnings);
    }
    for (name, path, config) in transactional {
        check_transaction_timeout(plan, name, &path, config, warnings);
    }
}

/// Brokers assign replicas only if either all or none of them have a rack (KIP-36).
fn check_racks(plan: &Plan, warnings: &mut Warnings<'_>) {
    let cluster = plan.machines();
    let without_rack = (1..=cluster.brokers).filter(|id| cluster.rack(*id).is_none());
    let without_rack: Vec<String> = without_rack.map(|id| format!("broker-{id}")).collect();
    if without_rack.is_empty() || without_rack.len() == cluster.brokers as usize {
        return;
    }
    let message = format!(
        "only some brokers have a rack (broker.rack), so no topic without an `assignment` can be created; there is none for {}",
        without_rack.join(", ")
    );
    warnings.add(&["cluster.broker".into()], Problem::with_help(message, "give all brokers a rack, or none"));
}

/// Settings that brokers read only when they create an internal topic have no effect on one that the scenario declares.
fn check_creation_settings(plan: &Plan, warnings: &mut Warnings<'_>) {
    let config = &plan.machines().config;
    for topic in plan.topics() {
        let (partitions, replication) = (i64::from(topic.partitions), i64::from(topic.replication));
        let actual = match topic.name.as_str() {
            OFFSETS_TOPIC => {
                vec![("offsets.topic.num.partitions", partitions), ("offsets.topic.replication.factor", replication)]
            }
            TRANSACTIONS_TOPIC => vec![
                ("transaction.state.log.num.partitions", partitions),
                ("transaction.state.log.replication.factor", replication),
                (MIN_ISR, topic.config.integer("min.insync.replicas")),
            ],
            _ => continue,
        };
        for (name, actual) in
            actual.into_iter().filter(|(name, actual)| config.gives(name) && config.integer(name) != *actual)
        {
            let (setting, topic) = (config.integer(name), &topic.name);
            let message =
                format!("{name} is {setting}, but the scenario's own `{topic}` has {actual}, and that counts");
            let help = "Kafka reads this setting only when it creates the topic; changing it later changes nothing";
            warnings.add(&cluster_setting_paths(name), Problem::with_help(message, help));
        }
    }
}

const MIN_ISR: &str = "transaction.state.log.min.isr";

/// The name, path and settings of each transactional producer, including those of processors.
fn transactional_producers(plan: &Plan) -> Vec<(&str, String, &Config)> {
    let producers = plan.producers.iter().filter(|producer| producer.transactions.is_some());
    let producers = producers.map(|it| (it.name.as_str(), format!("producer.{}", it.name), &it.config));
    let processors = plan.consumers.iter().filter_map(|it| {
        let output = it.output.as_ref().filter(|output| output.exactly_once)?;
        Some((it.name.as_str(), format!("consumer.{}", it.name), &output.config))
    });
    producers.chain(processors).collect()
}

/// Brokers create `__transaction_state` on demand, and write to it with acks=all.
fn check_transactions_topic(plan: &Plan, warnings: &mut Warnings<'_>) {
    const FACTOR: &str = "transaction.state.log.replication.factor";
    // The check of min.insync.replicas covers a topic that the scenario declares.
    if plan.topics().iter().any(|topic| topic.name == TRANSACTIONS_TOPIC) {
        return;
    }
    let config = plan.machines().broker_config(1);
    let (factor, min_isr, brokers) =
        (config.integer(FACTOR), config.integer(MIN_ISR), i64::from(plan.machines().brokers));
    let describe_setting = |name: &str| {
        format!("{name} is {}{}", config.integer(name), if config.gives(name) { "" } else { " by default" })
    };
    if factor > brokers {
        let broker_count =
            if brokers == 1 { "there is 1 broker".to_owned() } else { format!("there are {brokers} brokers") };
        let message = format!(
            "{}, and {broker_count}: `{TRANSACTIONS_TOPIC}` cannot be created, so no transaction begins",
            describe_setting(FACTOR)
        );
        let min_isr_help = if min_isr > brokers { format!(" and {MIN_ISR} = {brokers}") } else { String::new() };
        let help = format!("write {FACTOR} = {brokers}{min_isr_help} in the `config` of [cluster]");
        warnings.add(&cluster_setting_paths(FACTOR), Problem::with_help(message, help));
    } else if min_isr > factor {
        let message = format!(
            "{}, and `{TRANSACTIONS_TOPIC}` has replication {factor}: before Kafka 3.7 no transaction begins, and later versions treat it as {factor}",
            describe_setting(MIN_ISR)
        );
        let help =
            format!("write {MIN_ISR} = {} in the `config` of [cluster]", super::topics::recommended_min_insync(factor));
        warnings.add(&cluster_setting_paths(MIN_ISR), Problem::with_help(message, help));
    }
}

/// The coordinator refuses InitProducerId with a timeout above its limit.
fn check_transaction_timeout(plan: &Plan, name: &str, path: &str, config: &Config, warnings: &mut Warnings<'_>) {
    let timeout = config.duration("transaction.timeout.ms");
    let limits = (1..=plan.machines().brokers)
        .map(|id| plan.machines().broker_config(id).duration("transaction.max.timeout.ms"));
    let limit = limits.min().unwrap_or(Duration::NEVER);
    if timeout > limit {
        let message = format!(
            "transaction.timeout.ms of `{name}` is {timeout}, and transaction.max.timeout.ms is {limit}: brokers refuse it \
             with INVALID_TRANSACTION_TIMEOUT"
        );
        let help = format!("lower it, or set transaction.max.timeout.ms = \"{timeout}\" in the `config` of [cluster]");
        warnings.add(&[path.to_owned()], Problem::with_help(message, help));
    }
}
