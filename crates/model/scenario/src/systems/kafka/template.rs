//! The scenario that `odradek new` writes.

/// Returns an example scenario with this name.
pub(crate) fn template(name: &str) -> String {
    TEMPLATE.replace("NAME", &toml::Value::String(name.to_string()).to_string())
}

const TEMPLATE: &str = r#"# Run this with `odradek run THIS-FILE`. `odradek explain WORD` explains any key, fault or setting.
schema = 1
name   = NAME
intent = "No acked order is lost while the leader of a partition is away."

cluster  = { brokers = 3, controllers = 3,
             config = { replica.lag.time.max.ms = "10s", broker.session.timeout.ms = "6s" } }
topic    = [{ name = "orders", partitions = 3, replication = 3, config = { min.insync.replicas = 2 } }]
producer = [{ name = "order-service", topic = "orders", rate = "20/s", config = { acks = "all" },
              keys = 16, template = "order {n} of {key}" }]
consumer = [{ name = "mail-service", topics = ["orders"], config = { auto.offset.reset = "earliest" } }]
phases   = { warmup = "10s", chaos = "60s", settle = "30s" }

# `at` counts from the start of chaos. leader(orders/0) is whichever broker has that role at the time.
fault = [
    { at = "4s", kind = "partition", from = "leader(orders/0)", to = "other(brokers)", for = "21s" },
    { at = "5s", kind = "crash", node = "leader(orders/0)", down = "20s" },
    { id = "cut", when = "done(crash-1)", after = "5s", kind = "isolate", node = "controller", for = "20s" },
]

[expect]                            # in addition to the built-in checks
sometimes  = ["leader-changed", "isr-shrunk"]
eventually = [{ that = "isr(orders/*) == 3", within = "25s" }]
"#;
