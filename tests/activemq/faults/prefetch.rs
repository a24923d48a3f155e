//! The shares of a slow and a fast JMS consumer in 100 messages.

use trace::EventKind;

use super::{PAGE, events};
use crate::support::queue::comparison::{NOISE, assert_on_page};
use crate::support::queue::load::run_passing;

/// The messages that the slow consumer processes in a second.
const SLOW_RATE: f64 = 10.0;

/// Returns the share of the slow consumer, and the seconds from its start until all messages are processed.
fn run(prefetch: usize, are_waiting: bool) -> (usize, f64) {
    // The consumers join 100 ms apart, and the real producer needed 1.1 s for its messages.
    let (join_ms, send_ms) = if are_waiting { (2500, 600) } else { (600, 800) };
    // These faults only delay the start of a service, so they may be over before the first message.
    let down = |node: &str, ms: u32| {
        format!("{{ at = '0s', kind = 'kill-client', node = '{node}', down = '{ms}ms', optional = true }}")
    };
    let faults = [down("slow", join_ms), down("fast", join_ms + 100), down("shop", send_ms)].join(", ");
    let scenario = format!(
        r#"
        schema = 1
        name = "prefetch"
        intent = "A large prefetch starves the fast consumer."
        cluster = {{ system = "activemq", brokers = 1 }}
        phases = {{ warmup = "50ms", chaos = "13s", settle = "2s" }}
        queue = [{{ name = "mail" }}]
        producer = [{{ name = "shop", client = "jms", queue = "mail", rate = "90/s" }}]
        consumer = [
            {{ name = "slow", client = "jms", queues = ["mail"], prefetch = {prefetch}, process = "100ms" }},
            {{ name = "fast", client = "jms", queues = ["mail"], prefetch = {prefetch}, process = "1ms" }},
        ]
        fault = [{faults}, {{ when = "acked(mail) >= 100", kind = "kill-client", node = "shop", down = "1m" }}]
        expect = {{ always = ["delivery", "lost-write"] }}
        "#
    );
    let outcome = run_passing(&scenario, 1);
    let processed = &events(&outcome, |kind| matches!(kind, EventKind::MessageProcessed { .. }))[..100];
    let slow = processed.iter().filter(|event| event.node.as_str() == "slow-0").count();
    (slow, processed[99].at as f64 / 1e9 - f64::from(50 + join_ms) / 1e3)
}

#[test]
#[ignore = "slow"]
fn the_slow_consumer_keeps_its_prefetch_from_the_fast_one() {
    let real = [(1000, [(100, 10.8), (50, 5.8)]), (10, [(15, 1.7), (21, 2.7)]), (1, [(12, 1.5), (11, 1.7)])];
    let format = |(slow, seconds): (usize, f64)| format!("{slow} and {}; {seconds:.1} s", 100 - slow);
    for (prefetch, [waiting, later]) in real {
        let mut cells = Vec::new();
        for (are_waiting, real) in [(true, waiting), (false, later)] {
            let simulated = run(prefetch, are_waiting);
            // A prefetch below the number of messages is filled again, so the shares depend on the times.
            let noise = if prefetch < 100 { NOISE * SLOW_RATE } else { 0.0 };
            let is_same = simulated.0.abs_diff(real.0) as f64 <= noise && (simulated.1 - real.1).abs() <= NOISE;
            assert!(is_same && simulated.0 >= prefetch.min(50), "{prefetch}: {simulated:?}, real {real:?}");
            cells.extend([format(real), format(simulated)]);
        }
        let situation = format!("prefetch {prefetch}");
        assert_on_page(PAGE, &situation, vec![format!("| {situation} | {} |", cells.join(" | "))]);
    }
}
