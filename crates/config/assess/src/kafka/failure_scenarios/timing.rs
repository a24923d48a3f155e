//! Derives the lengths of phases and failures from the settings. All times are in seconds.

use plan::Config;

use super::clients::Clients;
use super::layout::Layout;
use super::settings::seconds;
use super::workload::Workload;

/// The longest wait that is simulated for any one timeout.
pub(super) const MAX_TIMEOUT: u64 = 600;
/// The interval at which Linux writes dirty pages to disk (`vm.dirty_expire_centisecs`).
pub(super) const WRITEBACK: u64 = 30;

/// The timeouts of a cluster and its clients.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timing {
    /// The time until the controller notices that a broker is gone, with an election of the controller.
    pub detection: u64,
    /// The time until a leader removes a silent follower from the ISR.
    pub isr_shrink: u64,
    /// The time from sending a record to its commit, while nothing fails.
    pub commit: u64,
    /// The time until the first record, by which every group has its partitions.
    pub producer_delay: u64,
    request: u64,
    session: u64,
}

impl Timing {
    pub fn new(layout: &Layout<'_>, workloads: &[Workload], cluster: &Config) -> Timing {
        let of_brokers = |name| {
            let configs = layout.all.configs.iter().chain([cluster]);
            configs.map(|config| seconds(config, name)).max().unwrap_or_default().min(MAX_TIMEOUT)
        };
        let of_clients = |time: fn(&Clients) -> u64| {
            workloads.iter().map(|workload| time(&workload.clients)).max().unwrap_or_default().min(MAX_TIMEOUT)
        };
        let detection = if layout.has_zookeeper() {
            of_brokers("zookeeper.session.timeout.ms") + 5
        } else {
            let election = of_brokers("controller.quorum.election.timeout.ms");
            of_brokers("broker.session.timeout.ms")
                + of_brokers("controller.quorum.fetch.timeout.ms")
                + 2 * election
                + 5
        };
        let session = |Workload { clients, .. }: &Workload| match clients.uses_consumer_protocol() {
            true => {
                of_brokers("group.consumer.session.timeout.ms") + of_brokers("group.consumer.heartbeat.interval.ms")
            }
            false => seconds(&clients.consumer, "session.timeout.ms").min(MAX_TIMEOUT),
        };
        Timing {
            detection,
            isr_shrink: of_brokers("replica.lag.time.max.ms") * 3 / 2,
            commit: of_clients(Clients::commit_delay),
            producer_delay: 2 * of_brokers("group.initial.rebalance.delay.ms") + 4,
            request: of_clients(Clients::request_timeout),
            session: workloads.iter().map(session).max().unwrap_or_default(),
        }
    }

    /// The time by which every group has committed an offset for each partition.
    pub fn warmup(&self) -> u64 {
        self.producer_delay + 12 + self.commit
    }

    /// The time by which a service has recovered from one failure, if it ever does: the brokers react, a request times
    /// out, the group rebalances, and a commit follows.
    pub fn recovery(&self) -> u64 {
        self.detection.max(self.isr_shrink) + self.request + self.session + self.commit
    }

    /// The length of the settle phase. Producers stop halfway through it.
    pub fn settle(&self) -> u64 {
        2 * (self.detection.max(self.session) + self.commit + 5)
    }

    /// The first time in the chaos phase, from `earliest`, at which a power loss takes most of a writeback interval.
    pub fn before_writeback(&self, earliest: u64) -> u64 {
        earliest + (2 * WRITEBACK - 5 - (self.warmup() + earliest) % WRITEBACK) % WRITEBACK
    }
}
