//! Runs the load under which the real clusters were measured, as a scenario.
//!
//! A flow is one queue, led by broker-1, with one publisher and one consumer. Its name is `TYPE-PLACE`, and may end in `-repeat` (the publisher
//! resends) or `-plain` (no confirms). The type is `quorum`, `classic` or `mirrored`. The place is `near` (both clients on broker-1), `far`
//! (both on broker-2) or `split` (the publisher on broker-1, the consumer on broker-2).

use std::collections::BTreeMap;

use scenario::Scenario;
use sim::{Outcome, RunOptions};
use trace::Mode;

use super::flow::Flow;

/// The seconds before the phase `chaos`.
pub const WARMUP: f64 = 5.0;
/// The seconds from the start of that phase to time 0 of a [`Load`].
pub const LEAD: f64 = 1.0;

/// Flows on three brokers, and the faults that hit them. Times are in seconds.
#[derive(Clone)]
pub struct Load {
    pub seed: u64,
    pub version: &'static str,
    /// The brokers' settings, as the inside of a TOML inline table.
    pub config: &'static str,
    pub flows: &'static [&'static str],
    /// Messages a second in each flow.
    pub rate: u32,
    /// The flows that have a fifth of that rate, to save time.
    pub slow_flows: &'static [&'static str],
    /// The time of each fault, and its other keys as the inside of a TOML inline table.
    pub faults: Vec<(f64, String)>,
    /// The time at which the measurement of pauses ends, and all faults are healed.
    pub end: f64,
    /// The anomalies that do not fail the run.
    pub allow: &'static [&'static str],
}

impl Default for Load {
    fn default() -> Load {
        Load {
            seed: 1,
            version: "4.2",
            config: "",
            flows: &[],
            rate: 25,
            slow_flows: &[],
            faults: Vec::new(),
            end: 10.0,
            allow: &[],
        }
    }
}

/// The result of a [`Load`].
pub struct Run {
    pub outcome: Outcome,
    pub flows: BTreeMap<&'static str, Flow>,
}

impl Load {
    /// Runs the scenario, and asserts that it passes all oracles.
    pub fn run(&self) -> Run {
        let scenario = Scenario::parse("load", &self.scenario()).unwrap_or_else(|error| panic!("{error}"));
        let plan = scenario.resolve(self.seed, None).unwrap_or_else(|error| panic!("{error}"));
        let outcome = sim::run_plan(&plan, &RunOptions { trace: Mode::Full, ..RunOptions::default() }).unwrap();
        assert_eq!(
            outcome.record.verdict,
            sim::Verdict::Pass,
            "{}\n{}",
            outcome.record.reason,
            outcome.digest.render(true)
        );
        let events: Vec<_> = outcome.events.iter().filter(|event| Flow::needs(&event.kind)).collect();
        let measure = |name: &&'static str| (*name, Flow::measure(name, &events, WARMUP + LEAD, self.end));
        Run { flows: self.flows.iter().map(measure).collect(), outcome }
    }

    fn scenario(&self) -> String {
        let Load { version, config, allow, .. } = self;
        let faults = self.faults.iter().map(|(at, keys)| format!("{{ at = {}, {keys} }},\n", duration(LEAD + at)));
        let faults: String = faults.chain(self.flows.iter().map(|name| delayed_acks(name))).collect();
        let rate = |name| if self.slow_flows.contains(name) { self.rate / 5 } else { self.rate };
        let flows: String = self.flows.iter().map(|name| flow(name, rate(name))).collect();
        let (warmup, chaos) = (duration(WARMUP), duration(LEAD + self.end));
        format!(
            r#"
            schema = 1
            name = "load"
            intent = "The simulated cluster behaves like a real one."
            fault = [{faults}]
            cluster = {{ system = "rabbitmq", version = "{version}", brokers = 3, config = {{ {config} }} }}
            phases = {{ warmup = {warmup}, chaos = {chaos}, settle = "10s" }}
            expect = {{ always = ["default"], allow = {allow:?} }}
            {flows}
            "#
        )
    }
}

fn flow(name: &str, rate: u32) -> String {
    let queue_type = name.split('-').next().unwrap();
    let brokers = |is_on_first| if is_on_first { [1, 2, 3] } else { [2, 3, 1] };
    let (publisher, consumer) = (brokers(!name.contains("far")), brokers(name.contains("near")));
    let (resends, confirms) = (name.contains("repeat"), !name.contains("plain"));
    format!(
        r#"
        [[queue]]
        name = "{name}"
        type = "{queue_type}"
        [[producer]]
        name = "to-{name}"
        queue = "{name}"
        rate = "{rate}/s"
        value = "200B"
        confirms = {confirms}
        resends = {resends}
        brokers = {publisher:?}
        [[consumer]]
        name = "from-{name}"
        queues = ["{name}"]
        process = "4ms"
        brokers = {consumer:?}
        "#
    )
}

/// The real consumer acknowledges each message after 50 ms, and works on up to ten at a time. The built-in one works on one at a time, so
/// its link to the brokers adds the rest of the 50 ms.
fn delayed_acks(name: &str) -> String {
    let link = format!(r#"from = "from-{name}", to = "brokers", direction = "outbound""#);
    format!(r#"{{ at = "0s", kind = "slow-link", {link}, latency = {{ p50 = "45ms", p99 = "46ms" }} }},"#)
}

fn duration(seconds: f64) -> String {
    format!("\"{:.0}ms\"", seconds * 1000.0)
}

/// SIGKILL. A simulated broker starts at once, so `down` must include the time that the real one took to start.
pub fn kill(at: f64, broker: u32, down: f64) -> (f64, String) {
    (at, format!(r#"kind = "crash", node = "broker-{broker}", down = {}"#, duration(down)))
}

/// SIGTERM, with `down` as in [`kill`].
pub fn stop(at: f64, broker: u32, down: f64) -> (f64, String) {
    (at, format!(r#"kind = "shutdown", node = "broker-{broker}", down = {}"#, duration(down)))
}

/// SIGSTOP of broker-1 at time 0.
pub fn freeze(seconds: f64) -> (f64, String) {
    (0.0, format!(r#"kind = "pause", node = "broker-1", for = {}"#, duration(seconds)))
}

/// Cuts broker-1 off from the nodes that `others` selects, at time 0.
pub fn cut(others: &str, seconds: f64) -> (f64, String) {
    (0.0, format!(r#"kind = "partition", from = "broker-1", to = "{others}", for = {}"#, duration(seconds)))
}

/// A [`cut`] as on the real machines, whose firewalls were changed one after the other: frames to broker-1 pass for another 50 ms.
pub fn staggered_cut(others: &str, seconds: f64) -> Vec<(f64, String)> {
    let half = |at: f64, direction| (at, format!(r#"{}, direction = "{direction}""#, cut(others, seconds - at).1));
    vec![half(0.0, "outbound"), half(0.05, "inbound")]
}
