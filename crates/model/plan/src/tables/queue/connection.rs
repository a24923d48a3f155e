//! The keys with which a producer or consumer connects to a queue broker.

use crate::Duration;
use crate::keys::declare_keys;

/// AMQP sends the heartbeat timeout as 16 bits of seconds.
const MAX_HEARTBEAT: Duration = Duration::from_secs(u16::MAX as u64);

declare_keys! {
    /// The keys of producers and consumers.
    pub mod keys {
        /// The brokers that each node connects to, in the order in which it tries them; default: all, with the nodes
        /// spread over them as by a load balancer.
        BROKERS("brokers", example = "[2, 3, 1]"): Vec<u32> = Vec::new();
        /// The heartbeat timeout of the connection, in whole seconds; 0 for no heartbeats. Default: the broker's
        /// `heartbeat`.
        HEARTBEAT("heartbeat", example = r#""10s""#):
            Option<Duration> = None, units(Duration::from_secs(1), MAX_HEARTBEAT);
    }
}
