//! Client statistics, with the fields that librdkafka's STATISTICS.md describes.
//!
//! A simulation knows the client's name and age, the state of its connections and the leaders of its partitions.
//! Counters and latencies that it does not measure are 0, and such offsets are -1.

#![allow(missing_docs, reason = "librdkafka documents the fields")]
#![allow(clippy::disallowed_types, reason = "rdkafka's interface; the simulation seeds the order of a `HashMap`")]

use std::collections::HashMap;

use ::client::Monitor;
use serde::{Deserialize, Serialize};

/// A client's statistics, passed to [`ClientContext::stats`](super::ClientContext::stats).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Statistics {
    pub name: String,
    pub client_id: String,
    #[serde(rename = "type")]
    pub client_type: String,
    pub ts: i64,
    pub time: i64,
    pub age: i64,
    pub replyq: i64,
    pub msg_cnt: u64,
    pub msg_size: u64,
    pub msg_max: u64,
    pub msg_size_max: u64,
    pub tx: i64,
    pub tx_bytes: i64,
    pub rx: i64,
    pub rx_bytes: i64,
    pub txmsgs: i64,
    pub txmsg_bytes: i64,
    pub rxmsgs: i64,
    pub rxmsg_bytes: i64,
    pub simple_cnt: i64,
    pub metadata_cache_cnt: i64,
    pub brokers: HashMap<String, Broker>,
    pub topics: HashMap<String, Topic>,
    pub cgrp: Option<ConsumerGroup>,
    pub eos: Option<ExactlyOnceSemantics>,
}

/// Statistics of the connection to one broker.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Broker {
    pub name: String,
    pub nodeid: i32,
    pub nodename: String,
    pub source: String,
    pub state: String,
    pub stateage: i64,
    pub outbuf_cnt: i64,
    pub outbuf_msg_cnt: i64,
    pub waitresp_cnt: i64,
    pub waitresp_msg_cnt: i64,
    pub tx: u64,
    pub txbytes: u64,
    pub txerrs: u64,
    pub txretries: u64,
    pub txidle: i64,
    pub req_timeouts: u64,
    pub rx: u64,
    pub rxbytes: u64,
    pub rxerrs: u64,
    pub rxcorriderrs: u64,
    pub rxpartial: u64,
    pub rxidle: i64,
    pub req: HashMap<String, i64>,
    pub zbuf_grow: u64,
    pub buf_grow: u64,
    pub wakeups: Option<u64>,
    pub connects: Option<i64>,
    pub disconnects: Option<i64>,
    pub int_latency: Option<Window>,
    pub outbuf_latency: Option<Window>,
    pub rtt: Option<Window>,
    pub throttle: Option<Window>,
    pub toppars: HashMap<String, TopicPartition>,
}

/// A summary of the values measured in one interval.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Window {
    pub min: i64,
    pub max: i64,
    pub avg: i64,
    pub sum: i64,
    pub cnt: i64,
    pub stddev: i64,
    pub hdrsize: i64,
    pub p50: i64,
    pub p75: i64,
    pub p90: i64,
    pub p95: i64,
    pub p99: i64,
    pub p99_99: i64,
    pub outofrange: i64,
}

/// A partition that a broker serves.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TopicPartition {
    pub topic: String,
    pub partition: i32,
}

/// Statistics of one topic.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Topic {
    pub topic: String,
    pub metadata_age: i64,
    pub batchsize: Window,
    pub batchcnt: Window,
    pub partitions: HashMap<i32, Partition>,
}

/// Statistics of one partition.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Partition {
    pub partition: i32,
    pub broker: i32,
    pub leader: i32,
    pub desired: bool,
    pub unknown: bool,
    pub msgq_cnt: i64,
    pub msgq_bytes: u64,
    pub xmit_msgq_cnt: i64,
    pub xmit_msgq_bytes: u64,
    pub fetchq_cnt: i64,
    pub fetchq_size: u64,
    pub fetch_state: String,
    pub query_offset: i64,
    pub next_offset: i64,
    pub app_offset: i64,
    pub stored_offset: i64,
    pub committed_offset: i64,
    pub eof_offset: i64,
    pub lo_offset: i64,
    pub hi_offset: i64,
    pub ls_offset: i64,
    pub consumer_lag: i64,
    pub consumer_lag_stored: i64,
    pub txmsgs: u64,
    pub txbytes: u64,
    pub rxmsgs: u64,
    pub rxbytes: u64,
    pub msgs: u64,
    pub rx_ver_drops: u64,
    pub msgs_inflight: i64,
    pub next_ack_seq: i64,
    pub next_err_seq: i64,
    pub acked_msgid: u64,
}

/// Statistics of a consumer's group membership.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ConsumerGroup {
    pub state: String,
    pub stateage: i64,
    pub join_state: String,
    pub rebalance_age: i64,
    pub rebalance_cnt: i64,
    pub rebalance_reason: String,
    pub assignment_size: i32,
}

/// Statistics of an idempotent or transactional producer.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ExactlyOnceSemantics {
    pub idemp_state: String,
    pub idemp_stateage: i64,
    pub txn_state: String,
    pub txn_stateage: i64,
    pub txn_may_enq: bool,
    pub producer_id: i64,
    pub producer_epoch: i64,
    pub epoch_cnt: i64,
}

impl Statistics {
    /// Creates statistics of the brokers and partitions that a client knows.
    pub(super) fn of_connections(monitor: &Monitor) -> Statistics {
        let mut statistics = Statistics::default();
        for status in monitor.brokers() {
            let state = match (status.is_connected, status.has_failed) {
                (true, _) => "UP",
                (false, true) => "DOWN",
                (false, false) => "INIT",
            };
            let broker = Broker {
                name: format!("{}/{}", status.address, status.id),
                nodeid: status.id,
                nodename: status.address.to_string(),
                source: "learned".to_owned(),
                state: state.to_owned(),
                waitresp_cnt: status.in_flight as i64,
                ..Broker::default()
            };
            statistics.brokers.insert(broker.name.clone(), broker);
        }
        for (partition, leader) in monitor.leaders() {
            let entry = statistics.partition_mut(partition);
            (entry.leader, entry.broker) = (leader.unwrap_or(-1), leader.unwrap_or(-1));
        }
        statistics.metadata_cache_cnt = statistics.topics.len() as i64;
        statistics
    }

    /// Returns a partition's entry, which starts without a leader and without offsets.
    pub(super) fn partition_mut(&mut self, partition: trace::Partition) -> &mut Partition {
        let name = partition.topic.to_string();
        let topic = self.topics.entry(name.clone()).or_insert_with(|| Topic { topic: name, ..Topic::default() });
        topic.partitions.entry(partition.index).or_insert_with(|| Partition {
            partition: partition.index,
            broker: -1,
            leader: -1,
            fetch_state: "none".to_owned(),
            query_offset: -1,
            next_offset: -1,
            app_offset: -1,
            stored_offset: -1,
            committed_offset: -1,
            eof_offset: -1,
            lo_offset: -1,
            hi_offset: -1,
            ls_offset: -1,
            consumer_lag: -1,
            consumer_lag_stored: -1,
            ..Partition::default()
        })
    }
}
