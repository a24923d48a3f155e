//! The scenario that `odradek new --system rabbitmq` writes.

/// Returns an example scenario with this name.
pub(crate) fn template(name: &str) -> String {
    TEMPLATE.replace("NAME", &toml::Value::String(name.to_string()).to_string())
}

const TEMPLATE: &str = r#"# Run this with `odradek run THIS-FILE`. `odradek explain WORD` explains any key, fault or setting.
schema = 1
name   = NAME
intent = "No confirmed message is lost while the leader of a queue is away."

cluster  = { system = "rabbitmq", brokers = 3 }
queue    = [{ name = "mail", type = "quorum" }]
producer = [{ name = "shop", queue = "mail", rate = "20/s", template = "order {n} of {key}", confirms = true }]
consumer = [{ name = "mailer", queues = ["mail"], prefetch = 10, ack = "after-processing", process = "5ms" }]
phases   = { warmup = "10s", chaos = "60s", settle = "60s" }

# `at` counts from the start of chaos. The consumer stalls first, so that messages are in flight when it dies.
fault = [
    { at = "1s", kind = "slow-consumer", consumer = "mailer", process = "1s", for = "3s" },
    { at = "3s", kind = "kill-client", node = "mailer", down = "4s" },
    { at = "5s", kind = "crash", node = "leader(mail)", down = "20s" },
    { id = "cut", when = "done(crash-1)", after = "5s", kind = "partition",
      from = "leader(mail)", to = "other(brokers)", for = "20s" },
]

[expect]                            # in addition to the built-in checks
sometimes  = ["leader-changed"]
eventually = [{ that = "in-sync() and depth(mail) == 0", within = "50s" }]
"#;
