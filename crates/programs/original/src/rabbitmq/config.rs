//! Translates a scenario's settings to a node's `rabbitmq.conf` and `advanced.config`.

use plan::Plan;

/// The secret that the nodes share. Nothing outside the run can reach them.
pub const COOKIE: &str = "odradek-confirm";

/// The settings that `rabbitmq.conf` lacks in at least one supported release, each with its Erlang application and its key there.
const ADVANCED: [(&str, &str, &str); 5] = [
    ("channel_tick_interval", "rabbit", "channel_tick_interval"),
    ("dead_letter_worker_consumer_prefetch", "rabbit", "dead_letter_worker_consumer_prefetch"),
    ("dead_letter_worker_publisher_confirm_timeout", "rabbit", "dead_letter_worker_publisher_confirm_timeout"),
    ("quorum_queue.initial_cluster_size", "rabbit", "quorum_cluster_size"),
    ("raft.adaptive_failure_detector.poll_interval", "aten", "poll_interval"),
];

/// The `rabbitmq.conf` of broker `id`, with those of the plan's settings that `is_applied` accepts. A node refuses to
/// start with a key that it does not know.
pub fn rabbitmq_conf(plan: &Plan, id: u32, is_applied: fn(&str) -> bool) -> String {
    // The clients log in as `guest` from another address.
    let mut lines = vec!["loopback_users = none".to_owned(), "log.console.use_colors = off".to_owned()];
    if plan.machines().brokers > 1 {
        let peers = 1..=plan.machines().brokers;
        lines.extend(peers.map(|peer| format!("cluster_formation.classic_config.nodes.{peer} = rabbit@broker-{peer}")));
    }
    let settings = plan.machines().broker_settings(id).into_iter();
    let settings =
        settings.filter(|(name, _)| is_applied(name) && ADVANCED.iter().all(|(advanced, ..)| advanced != name));
    lines.extend(settings.map(|(name, value)| format!("{name} = {value}")));
    lines.join("\n") + "\n"
}

/// The `advanced.config` of broker `id`.
pub fn advanced_config(plan: &Plan, id: u32) -> String {
    let settings = plan.machines().broker_settings(id);
    let section = |application: &str| {
        let entries = ADVANCED.iter().filter(|(_, it, _)| *it == application).filter_map(|(setting, _, key)| {
            settings.iter().find(|(name, _)| name == setting).map(|(_, value)| format!("{{{key}, {value}}}"))
        });
        format!("{{{application}, [{}]}}", entries.collect::<Vec<_>>().join(", "))
    };
    format!("[{}, {}].\n", section("rabbit"), section("aten"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::queue_plan;

    #[test]
    fn each_setting_goes_to_one_file_in_its_own_unit() {
        let cluster = "config = { net_ticktime = '20s', channel_tick_interval = '5s', disk_free_limit.absolute = '1MiB' }\n\
            broker = [{ id = 2, config = { net_ticktime = '1m', quorum_queue.initial_cluster_size = 2 } }]";
        let plan = queue_plan(cluster, "");
        let rabbitmq_conf = |plan, id| rabbitmq_conf(plan, id, |name| !name.starts_with("disk"));
        assert!(
            rabbitmq_conf(&plan, 1).ends_with("nodes.3 = rabbit@broker-3\nnet_ticktime = 20\n"),
            "{}",
            rabbitmq_conf(&plan, 1)
        );
        assert!(rabbitmq_conf(&plan, 2).ends_with("nodes.3 = rabbit@broker-3\nnet_ticktime = 60\n"));
        assert_eq!(
            advanced_config(&plan, 2),
            "[{rabbit, [{channel_tick_interval, 5000}, {quorum_cluster_size, 2}]}, {aten, []}].\n"
        );
    }
}
