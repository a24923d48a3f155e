//! Decides which broker a service tries next, and when.

use std::time::Duration;

use plan::ActiveMqClient;
use queue_harness::services::RECONNECT_DELAY;

/// `initialReconnectDelay` of the `failover:` transport.
const INITIAL_BACKOFF: Duration = Duration::from_millis(10);
/// `maxReconnectDelay` of the `failover:` transport.
const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// An AMQP client pauses before each attempt. A JMS client tries all brokers at once, and doubles its pause between such rounds.
pub struct Reconnects {
    kind: ActiveMqClient,
    brokers: Vec<u32>,
    attempts: usize,
    /// The attempts since the last connection.
    recent_attempts: usize,
}

impl Reconnects {
    pub fn new(kind: ActiveMqClient, brokers: Vec<u32>) -> Reconnects {
        Reconnects { kind, brokers, attempts: 0, recent_attempts: 0 }
    }

    /// Returns the pause before the next attempt, and its broker. A broker whose connection has ended comes last.
    pub fn next_attempt(&mut self) -> (Duration, u32) {
        let count = self.brokers.len();
        let pause = match self.kind {
            _ if self.attempts == 0 => Duration::ZERO,
            ActiveMqClient::Amqp | ActiveMqClient::OpenWire { .. } | ActiveMqClient::Stomp { .. } => RECONNECT_DELAY,
            ActiveMqClient::Jms if !self.recent_attempts.is_multiple_of(count) => Duration::ZERO,
            ActiveMqClient::Jms => (INITIAL_BACKOFF * (1 << (self.recent_attempts / count).min(16))).min(MAX_BACKOFF),
        };
        let broker = self.brokers[self.attempts % count];
        self.attempts += 1;
        self.recent_attempts += 1;
        (pause, broker)
    }

    pub fn on_connected(&mut self) {
        self.recent_attempts = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The pauses in milliseconds and the brokers of the attempts that follow a connection to broker 1.
    fn attempts(kind: ActiveMqClient, count: usize) -> Vec<(u128, u32)> {
        let mut reconnects = Reconnects::new(kind, vec![1, 2]);
        assert_eq!(reconnects.next_attempt(), (Duration::ZERO, 1));
        reconnects.on_connected();
        (0..count).map(|_| reconnects.next_attempt()).map(|(pause, broker)| (pause.as_millis(), broker)).collect()
    }

    #[test]
    fn an_amqp_client_pauses_before_each_broker() {
        assert_eq!(attempts(ActiveMqClient::Amqp, 3), [(300, 2), (300, 1), (300, 2)]);
    }

    #[test]
    fn a_jms_client_doubles_its_pause_between_rounds_up_to_30_s() {
        let attempts = attempts(ActiveMqClient::Jms, 200);
        assert_eq!(attempts[..5], [(10, 2), (0, 1), (20, 2), (0, 1), (40, 2)]);
        assert_eq!([attempts[22], attempts[24], attempts[198]], [(20_480, 2), (30_000, 2), (30_000, 2)]);
    }
}
