//! Decides how long a classic queue must be idle before it writes the records that no confirm waits for.
//!
//! RabbitMQ 3.10 has a fixed interval. RabbitMQ 4 writes them only when the queue's process hibernates, and `gen_server2`
//! waits longer after each short hibernation. So a queue with steady traffic soon stops writing, even at a low rate.

use std::time::Duration;

use crate::config::Version;

// These constants have their names from `rabbit_amqqueue_process`.
const SYNC_INTERVAL: Duration = Duration::from_millis(200);
const HIBERNATE_AFTER_MIN: Duration = Duration::from_secs(1);
const DESIRED_HIBERNATE: Duration = Duration::from_secs(10);

/// The timeout after an activity that ends `idle_time`. `current` is zero before the first activity.
pub(super) fn next_idle_timeout(version: Version, current: Duration, idle_time: Duration) -> Duration {
    if version == Version::V3_10 {
        return SYNC_INTERVAL;
    }
    if idle_time < current {
        return current;
    }
    let base = if idle_time > HIBERNATE_AFTER_MIN + DESIRED_HIBERNATE { current / 2 } else { current };
    // RabbitMQ draws a factor between 1 and 2.
    base.max(HIBERNATE_AFTER_MIN) * 3 / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timeout_after(version: Version, idle_seconds: &[u64]) -> u128 {
        let idle_times = idle_seconds.iter().map(|it| Duration::from_secs(*it));
        idle_times.fold(Duration::ZERO, |current, it| next_idle_timeout(version, current, it)).as_millis()
    }

    #[test]
    fn steady_traffic_raises_the_timeout_above_its_interval() {
        assert_eq!(timeout_after(Version::V4_2, &[1; 9]), 1500);
        assert_eq!(timeout_after(Version::V4_2, &[3; 9]), 3375);
    }

    #[test]
    fn long_idle_times_lower_the_timeout_again() {
        assert_eq!(timeout_after(Version::V4_2, &[3, 3, 3, 12, 12, 12]), 1500);
    }

    #[test]
    fn version_3_has_a_fixed_timeout() {
        assert_eq!(timeout_after(Version::V3_10, &[3, 3, 12]), 200);
    }
}
