//! The table `[phases]`.

use crate::Duration;
use crate::keys::declare_keys;

declare_keys! {
    /// The duration of each phase of a run, and the timing of its inputs and programs.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Phases {
        /// The nodes that are healed when settle begins; never [`Core::Random`] in a plan.
        pub core: Core,
    }

    /// The keys of the table.
    pub mod keys {
        /// The cluster and the clients start, without faults; default: 10s.
        WARMUP("warmup", example = r#""10s""#): Duration = Duration::from_secs(10), always => warmup;
        /// Faults are injected, at times counted from the start of this phase; default: 60s.
        CHAOS("chaos", example = r#""60s""#): Duration = Duration::from_secs(60), always => chaos;
        /// All faults are healed and all nodes restarted at the end of chaos. This phase counts from when the nodes are up, and
        /// producers stop halfway through; default: 60s.
        SETTLE("settle", example = r#""60s""#): Duration = Duration::from_secs(60), always => settle;
        /// Settle ends once the clients have shown their recovery for 5s, have finished their work and have been idle for 3s,
        /// and no `eventually` is open. A program that waits longer before a retry then fails; default: true with built-in
        /// clients and without `settle` and `never`, otherwise false.
        ENDS_EARLY("ends_early", example = "true"): bool = false => ends_early;
        /// On Kafka with built-in clients: from 10 minutes after the start and after each fault, the time in which no client has
        /// work is skipped. Retention and expiry still happen in it; default: true.
        SKIPS_IDLE("skips_idle", example = "false"): bool = true => skips_idle;
        /// With programs: the time from the start of chaos at which they first start, so that a fault can meet their
        /// first start; default: in the warm-up.
        PROGRAMS_START("programs_start", example = r#""1s""#): Option<Duration> = None => programs_start;
        /// With programs: the time from the start of chaos at which built-in producers and callers begin; default: in
        /// the warm-up.
        INPUTS_START("inputs_start", example = r#""5s""#): Option<Duration> = None => inputs_start;
        /// With programs: the time from the start of chaos at which built-in producers and callers pause, which makes a
        /// long outage cheaper. Bursts are still sent; default: no pause.
        INPUTS_PAUSE("inputs_pause", example = r#""10s""#): Option<Duration> = None => inputs_pause;
        /// With `inputs_pause`: the time from the start of chaos at which they go on.
        INPUTS_RESUME("inputs_resume", example = r#""55s""#): Option<Duration> = None => inputs_resume;
        /// With programs: the time from the start of chaos at which producers and callers stop, so that no later input
        /// repairs the state before the final queries; default: the middle of settle.
        INPUTS_STOP("inputs_stop", example = r#""10s""#): Option<Duration> = None => inputs_stop;
        /// With programs: every second of the first inputs is odd. It lacks a field, has a field of another type or a
        /// large value, or does not parse. Flows then judge only the other inputs; default: false.
        ODD_INPUTS("odd_inputs", example = "true"): bool = false => sends_odd_inputs;
        /// With `odd_inputs`: the only inputs that are changed, each as its node and its `{n}`. A finding names those that
        /// cause it in this form; default: all.
        ODD_ONLY("odd_only", example = r#"["shop-0:10"]"#): Option<Vec<String>> = None => odd_only;
        /// With programs: one that starts after a fault waits for the next multiple of this time, and for twice as long
        /// gets each response after at least 30ms, so that similar runs share its boot. Crash points set it; default:
        /// none.
        RESTART_GRID("restart_grid", example = r#""2s""#): Option<Duration> = None => restart_grid;
        /// With programs: if one exits more than three times during a fault and gets no request or message of a queue
        /// in between, the delay of each restart doubles up to this time. It restarts at once when all faults are
        /// healed. Crash points set it; default: none.
        RESTART_BACKOFF("restart_backoff", example = r#""60s""#): Option<Duration> = None => restart_backoff;
        /// With programs: if one crashes this often during a fault and gets no request or message of a queue in between,
        /// it stays down until all faults are healed. Crash points set it; default: none.
        RESTART_LIMIT("restart_limit", example = "3"): Option<u32> = None => restart_limit;
        /// With programs: the number of warm-ups that all seeds share, so that a sweep starts the programs only that
        /// often. A seed's own randomness begins with chaos; default: one for each seed.
        WARMUPS("warmups", example = "4"): Option<u32> = None => warmups;
        /// With programs or callers: the most by which each half of settle gets longer, if a caller or a flow has not
        /// recovered by its end. With "0s" they must recover within `settle`; default: 120s.
        EXTENSION("extension", example = r#""5m""#): Option<Duration> = None => extension;
    }

    /// The keys of `settle` if it is a table.
    pub mod settle {
        /// The duration of settle.
        FOR("for", example = r#""60s""#): Duration, without_cluster;
        /// Heals only these machines and the links between them; "random" draws a majority of the brokers and of the
        /// metadata nodes. Other faults stay.
        CORE("core", example = r#"["zk-1", "zk-2", "broker-1"]"#): Vec<String>;
    }
}

/// The live core: the nodes that are healed when settle begins.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Core {
    /// All nodes.
    #[default]
    All,
    /// A random majority of the metadata nodes and of the brokers, drawn per seed. A plan lists them as `Nodes`.
    Random,
    /// These machines, and the links between them and to clients. Faults on other nodes are never healed.
    Nodes(Vec<String>),
}

impl Phases {
    /// The default of [`Phases::extension`].
    pub const EXTENSION: Duration = Duration::from_secs(120);

    /// The start of chaos, from the start of the run.
    pub fn chaos_starts(&self) -> Duration {
        self.warmup
    }

    /// The end of chaos, from the start of the run. Settle begins then, unless a broker is still starting.
    pub fn settle_starts(&self) -> Duration {
        self.warmup.plus(self.chaos)
    }

    /// The time at which producers stop: halfway through settle.
    pub fn producers_stop(&self) -> Duration {
        self.settle_starts().plus(Duration::from_nanos(self.settle.nanos() / 2))
    }

    /// The total duration of the run.
    pub fn end(&self) -> Duration {
        self.settle_starts().plus(self.settle)
    }
}
