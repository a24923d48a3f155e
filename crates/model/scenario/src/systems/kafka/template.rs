//! The commented scenario that `odradek new` writes.

/// Returns a commented example scenario with this name.
pub(crate) fn template(name: &str) -> String {
    TEMPLATE.replace("NAME", &toml::Value::String(name.to_string()).to_string())
}

const TEMPLATE: &str = r#"# This scenario describes a cluster, its clients, the faults to inject, and the checks.
# Run it:        odradek run THIS-FILE --seed 1
# See the plan:  odradek plan THIS-FILE
# Look up a key: odradek explain WORD        (cluster, faults, conditions, settings, ...)

schema = 1
name   = NAME
intent = "No acked order is lost while the leader of a partition is away."

[cluster]
brokers     = 3                     # broker-1, broker-2, broker-3
controllers = 3                     # controller-1, controller-2, controller-3; or zookeepers = 3
# Settings have the same names, units and defaults as in Kafka. Those that end in .ms also accept durations.
config = { replica.lag.time.max.ms = "10s", broker.session.timeout.ms = "6s" }
# flaws = ["hw-truncation-loss"]    # switches on a historical bug; `odradek flaws` lists them

[[topic]]
name        = "orders"
partitions  = 3
replication = 3
config      = { min.insync.replicas = 2 }

[[producer]]                        # writes until halfway through the settle phase
name   = "order-service"            # faults and the output call it order-service-0
topic  = "orders"
rate   = "20/s"
keys   = 16
template = "order {n} of {key}"     # or value = "100B", or fields = { to = "{key}@example.org" }
config = { acks = "all" }

[[consumer]]                        # reads every partition, unless you give it a group
name   = "mail-service"
topics = ["orders"]
config = { auto.offset.reset = "earliest" }
# group   = "mail"                  # the members share the partitions; add `count = 2` for two members
# commit  = "after-processing"      # or before-processing, or auto
# process = "2ms"                   # the time to process one record

[network]
latency = { p50 = "1ms", p99 = "10ms" }

[disk]
sync = { p50 = "2ms", p99 = "20ms" }

[phases]
warmup = "10s"                      # no faults yet
chaos  = "60s"                      # the `at` of a fault counts from the start of this phase
settle = "30s"                      # all faults end, and the cluster must recover

[[fault]]                           # the followers miss the leader's last records
at   = "4s"
kind = "partition"
from = "leader(orders/0)"
to   = "other(brokers)"
for  = "21s"

[[fault]]
at   = "5s"
kind = "crash"
node = "leader(orders/0)"           # whichever broker has this role at that moment
down = "20s"

[[fault]]
id   = "cut"
when = "done(crash-1)"              # waits for this condition, here the end of the first crash
after = "5s"
kind = "isolate"
node = "controller"
for  = "20s"

[[note]]                            # a remark that appears in snapshots and in the app
when = "isr(orders/0) == 2"
text = { en = "Writes with acks=all go on as long as two replicas are in sync." }

[expect]
always     = ["default"]            # all built-in checks
sometimes  = ["leader-changed", "isr-shrunk"]
eventually = [{ that = "isr(orders/*) == 3", within = "25s" }]
# violation = ["lost-write"]        # makes the run pass only if this goes wrong

# [[variant]]                       # this scenario with other settings; `run --all-variants` compares them
# name = "acks-1"
# set  = { "producer.order-service.config.acks" = "1" }
"#;
