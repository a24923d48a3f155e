//! The table `[network]`.

use std::collections::BTreeMap;

use crate::keys::declare_keys;
use crate::{Bandwidth, Duration, Latency, Ratio};

declare_keys! {
    /// The properties of all links, unless a fault overrides them.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Network {}

    /// The keys of the table.
    pub mod keys {
        /// The latency of a frame, as median and 99th percentile. The example shows the defaults.
        LATENCY("latency", example = r#"{ p50 = "1ms", p99 = "10ms" }"#):
            Latency = Latency { p50: Duration::from_millis(1), p99: Duration::from_millis(10) }, always => latency;
        /// The capacity of each machine's network card in each direction, which all its connections share; default: unlimited.
        CARD("card", example = r#""100Mbit/s""#): Option<Bandwidth> = None => card;
        /// The capacity between each two nodes, separately for each pair; default: unlimited.
        BANDWIDTH("bandwidth", example = r#""100Mbit/s""#): Option<Bandwidth> = None => bandwidth;
        /// The share of frames that is lost and retransmitted; default: none.
        LOSS("loss", example = r#""0.1%""#): Ratio = Ratio(0), always => loss;
        /// Whether programs get some frames in several reads, as TCP permits; default: false.
        SHORT_READS("short_reads", example = "true"): bool = false => short_reads;
        /// Further nodes of each zone, for the selector `zone(b)`: services, stubs, servers or single nodes. Unless it
        /// names one of them, the controllers or ZooKeeper servers are spread over the brokers' zones in turn.
        ZONES("zones", example = r#"{ a = ["brokers"], b = ["clients"] }"#):
            BTreeMap<String, Vec<String>> = BTreeMap::new() => zones;
        /// The latency between nodes of different zones; default: `latency`.
        ZONE_LATENCY("zone_latency", example = r#"{ p50 = "2ms", p99 = "20ms" }"#):
            Option<Latency> = None => zone_latency;
        /// The time for which each node caches the address of a name, which matters after `new_address`. Default: 30s
        /// in a JVM (`networkaddress.cache.ttl`), 1s in librdkafka (`broker.address.ttl`), and otherwise 0s.
        DNS_TTL("dns_ttl", example = r#""5s""#): Option<Duration> = None => dns_ttl;
        /// The time after SIGTERM for which the DNS servers still answer with a node's old address; default: 30s, as
        /// CoreDNS under kubeadm.
        DNS_SERVER_TTL("dns_server_ttl", example = r#""5s""#): Duration = Duration::from_secs(30) => dns_server_ttl;
    }
}

impl Network {
    /// The longest time between two retransmissions of TCP.
    pub const MAX_RETRANSMISSION: crate::Duration = crate::Duration::from_secs(120);

    /// The greater of each percentile within a zone and between zones.
    pub fn worst_latency(&self) -> Latency {
        let across = self.zone_latency.unwrap_or(self.latency);
        Latency { p50: self.latency.p50.max(across.p50), p99: self.latency.p99.max(across.p99) }
    }
}
