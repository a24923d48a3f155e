//! The commented scenario that `odradek new --system rabbitmq` writes.

/// Returns a commented example scenario with this name.
pub(crate) fn template(name: &str) -> String {
    TEMPLATE.replace("NAME", &toml::Value::String(name.to_string()).to_string())
}

const TEMPLATE: &str = r#"# A scenario: a cluster, its clients, what happens to them, and what must hold.
# Run it:        odradek run THIS-FILE --seed 1
# See the plan:  odradek plan THIS-FILE
# Any word:      odradek explain WORD        (rabbitmq, queue, arguments, faults, conditions, ...)

schema = 1
name   = NAME
intent = "No confirmed message is lost while the leader of a queue is away."

[cluster]
system  = "rabbitmq"                # version = "4.2", or "3.10"
brokers = 3                         # broker-1, broker-2, broker-3
# config = { net_ticktime = "20s" } # RabbitMQ's own names, units and defaults

[[queue]]
name = "mail"
type = "quorum"                     # or "classic"
# arguments = { x-delivery-limit = 5, x-message-ttl = "30s" }

# [[exchange]]                      # for routing; a producer can also name its queue
# name = "orders"
# type = "topic"                    # or direct, fanout, headers
#
# [[binding]]
# exchange    = "orders"
# queue       = "mail"
# routing_key = "order.*"

[[producer]]                        # publishes until half of settle
name     = "shop"                   # its node is shop-0
queue    = "mail"                   # or exchange = "orders" and routing_key = "order.{k}"
rate     = "20/s"
template = "order {n} of {key}"     # or value = "100B", or fields = { to = "{key}@example.org" }
confirms = true                     # `persistent`, `mandatory` and `resends` are true too

[[consumer]]
name     = "mailer"
queues   = ["mail"]
prefetch = 10
ack      = "after-processing"       # or before-processing, or auto
process  = "5ms"                    # the work for each message
# fails      = "5%"                 # or message numbers: [17, 40]
# on_failure = "reject"             # or requeue, or crash

[phases]
warmup = "10s"                      # no faults yet
chaos  = "60s"                      # fault times count from its start
settle = "60s"                      # all is healed at its start

[[fault]]                           # the consumer stalls, so messages are in flight when it dies
at   = "1s"
kind = "slow-consumer"
consumer = "mailer"
process = "1s"
for  = "3s"

[[fault]]
at   = "3s"
kind = "kill-client"
node = "mailer"
down = "4s"

[[fault]]
at   = "5s"
kind = "crash"
node = "leader(mail)"               # resolved when the fault fires
down = "20s"

[[fault]]
id    = "cut"
when  = "done(crash-1)"             # once, when it turns true
after = "5s"
kind  = "partition"
from  = "leader(mail)"
to    = "other(brokers)"
for   = "20s"

[[note]]                            # explains what is going on, in the digest and the visualizer
when = "leader-changed"
text = { en = "A majority of the queue's members has elected a new leader." }

[expect]
always     = ["default"]            # every oracle
sometimes  = ["leader-changed"]
eventually = [{ that = "in-sync() and depth(mail) == 0", within = "50s" }]

# [[variant]]                       # the same with other settings; `run --all-variants` compares them
# name = "classic"
# set  = { "queue.mail.type" = "classic" }
"#;
