//! The scenario that `odradek new --system activemq` writes.

/// Returns an example scenario with this name.
pub(crate) fn template(name: &str) -> String {
    TEMPLATE.replacen("NAME", &toml::Value::String(name.to_string()).to_string(), 1)
}

const TEMPLATE: &str = r#"# Run this with `odradek run THIS-FILE`. `odradek explain WORD` explains any key, fault or setting.
schema = 1
name   = NAME
intent = "No accepted message is lost when the primary crashes or cannot reach the store."

cluster  = { system = "activemq", brokers = 2 }
queue    = [{ name = "mail" }]
producer = [{ name = "shop", client = "amqp", queue = "mail", rate = "20/s",
              template = "order {n} of {key}", persistent = true }]
consumer = [{ name = "mailer", client = "amqp", queues = ["mail"],
              prefetch = 10, ack = "after-processing", process = "5ms" }]
phases   = { warmup = "10s", chaos = "60s", settle = "60s" }

# `at` counts from the start of chaos. The consumer stalls first, so that messages are in flight when it dies.
fault = [
    { at = "1s", kind = "slow-consumer", consumer = "mailer", process = "1s", for = "3s" },
    { at = "3s", kind = "kill-client", node = "mailer", down = "4s" },
    { at = "5s", kind = "crash", node = "primary", down = "20s" },
    { id = "cut", when = "done(crash-1)", after = "5s", kind = "partition",
      from = "primary", to = "store", for = "10s" },
]

[expect]                            # in addition to the built-in checks
sometimes  = ["leader-changed"]
eventually = [{ that = "in-sync() and depth(mail) == 0", within = "50s" }]
"#;
