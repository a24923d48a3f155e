//! Checks and adapts settings that depend on each other, as `rd_kafka_conf_finalize` does. The errors have librdkafka's
//! texts.

use super::{Role, Settings};

type Checked = Result<(), String>;

fn require(condition: bool, error: &str) -> Checked {
    if condition { Ok(()) } else { Err(error.to_owned()) }
}

impl Settings {
    pub(super) fn finalize(&mut self, role: Role) -> Checked {
        match role {
            Role::Producer => {
                self.finalize_transactions()?;
                self.finalize_idempotence()?;
                self.finalize_linger()?;
                self.adapt("allow.auto.create.topics", true);
            }
            Role::Consumer => {
                self.finalize_group()?;
                self.finalize_fetch_sizes()?;
            }
            Role::Admin => {}
        }
        require(
            self.number("reconnect.backoff.max.ms") >= self.number("reconnect.backoff.ms"),
            "`reconnect.backoff.max.ms` must be >= `reconnect.backoff.ms`",
        )
    }

    fn finalize_transactions(&mut self) -> Checked {
        if self.get("transactional.id").is_empty() {
            return Ok(());
        }
        let timeout = self.number("transaction.timeout.ms");
        self.adapt("enable.idempotence", true);
        self.adapt("socket.timeout.ms", (timeout - 100).max(900));
        self.adapt("message.timeout.ms", timeout);
        require(self.is_true("enable.idempotence"), "`transactional.id` requires `enable.idempotence=true`")?;
        require(
            self.number("socket.timeout.ms") <= timeout + 100,
            "`socket.timeout.ms` must be set <= `transaction.timeout.ms` + 100",
        )?;
        require(
            self.number("message.timeout.ms") <= timeout,
            "`message.timeout.ms` must be set <= `transaction.timeout.ms`",
        )
    }

    fn finalize_idempotence(&mut self) -> Checked {
        const MAX_IN_FLIGHT: &str = "max.in.flight.requests.per.connection";
        if !self.is_true("enable.idempotence") {
            return require(
                !self.is_true("enable.gapless.guarantee"),
                "`enable.gapless.guarantee` requires `enable.idempotence` to be enabled",
            );
        }
        self.adapt(MAX_IN_FLIGHT, 5);
        let rules = [
            (self.number(MAX_IN_FLIGHT) <= 5, "`max.in.flight` must be set <= 5"),
            (self.number("message.send.max.retries") >= 1, "`retries` must be set >= 1"),
            (
                self.number("queue.buffering.backpressure.threshold") == 1,
                "`queue.buffering.backpressure.threshold` must be set to 1",
            ),
            (self.number("request.required.acks") == -1, "`acks` must be set to `all`"),
            (self.get("queuing.strategy") == "fifo", "`queuing.strategy` must be set to `fifo`"),
        ];
        rules.iter().try_for_each(|(holds, rule)| require(*holds, &format!("{rule} when `enable.idempotence` is true")))
    }

    fn finalize_linger(&mut self) -> Checked {
        const LINGER: &str = "queue.buffering.max.ms";
        let linger: f64 = self.get(LINGER).parse().unwrap_or_default();
        self.adapt("sticky.partitioning.linger.ms", ((2.0 * linger) as i64).min(900_000));
        let timeout = self.number("message.timeout.ms");
        if timeout != 0 && timeout as f64 <= linger {
            require(!self.is_set(LINGER), "`message.timeout.ms` must be greater than `linger.ms`")?;
            self.adapt(LINGER, timeout - 1);
        }
        Ok(())
    }

    fn finalize_group(&self) -> Checked {
        if self.get("group.protocol") == "consumer" {
            let names =
                ["session.timeout.ms", "partition.assignment.strategy", "group.protocol.type", "heartbeat.interval.ms"];
            return names.iter().try_for_each(|name| {
                require(!self.is_set(name), &format!("`{name}` is not supported for `group.protocol=consumer`"))
            });
        }
        require(
            self.number("max.poll.interval.ms") >= self.number("session.timeout.ms"),
            "`max.poll.interval.ms`must be >= `session.timeout.ms`",
        )?;
        let strategies = self.get("partition.assignment.strategy");
        let assignors = || strategies.split(',').map(str::trim);
        if let Some(name) = assignors().find(|name| !matches!(*name, "range" | "roundrobin" | "cooperative-sticky")) {
            return Err(format!("Unsupported partition.assignment.strategy: {name}"));
        }
        let is_cooperative = |name| name == "cooperative-sticky";
        require(
            assignors().all(is_cooperative) || !assignors().any(is_cooperative),
            &format!("All partition.assignment.strategy ({strategies}) assignors must have the same protocol type"),
        )
    }

    fn finalize_fetch_sizes(&mut self) -> Checked {
        require(
            (1..=100_000_000).contains(&self.number("fetch.min.bytes")),
            "Configuration property \"fetch.min.bytes\" value is outside allowed range 1..100000000",
        )?;
        let (message_size, queue_size) =
            (self.number("message.max.bytes"), self.number("queued.max.messages.kbytes") * 1024);
        self.adapt("fetch.max.bytes", self.number("fetch.max.bytes").min(queue_size).max(message_size));
        let fetch_size = self.number("fetch.max.bytes");
        require(fetch_size >= message_size, "`fetch.max.bytes` must be >= `message.max.bytes`")?;
        require(
            !self.is_set("receive.message.max.bytes") || self.number("receive.message.max.bytes") >= fetch_size + 512,
            "`receive.message.max.bytes` must be >= `fetch.max.bytes` + 512",
        )
    }
}
