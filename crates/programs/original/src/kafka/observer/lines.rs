//! Parses the lines in which Kafka and ZooKeeper log a decision at the instant at which they make it.

use trace::{BrokerList, Name, Partition};

/// The role that a broker has given to its replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplicaRole {
    Leader {
        epoch: i32,
        isr: BrokerList,
    },
    Follower {
        epoch: i32,
        /// Old releases do not log the leader.
        leader: Option<i32>,
    },
}

impl ReplicaRole {
    pub fn epoch(self) -> i32 {
        let (ReplicaRole::Leader { epoch, .. } | ReplicaRole::Follower { epoch, .. }) = self;
        epoch
    }

    pub fn is_leader(self) -> bool {
        matches!(self, ReplicaRole::Leader { .. })
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Line {
    /// From `Partition.makeLeader` or `makeFollower`.
    Role(Partition, ReplicaRole),
    /// The new log start offset, from `UnifiedLog.maybeIncrementLogStartOffset`.
    LogStart(Partition, i64),
    /// The leader epoch of an unclean election by a KRaft controller, from `PartitionRegistration`.
    UncleanElection(Partition, i32),
    /// The epoch in which a broker has become the controller in ZooKeeper, from `KafkaController.elect`.
    ControllerElected(i32),
    /// The id of a session that ZooKeeper's leader has expired.
    SessionExpired(u64),
}

/// Parses a line in the layout of [`crate::kafka::launch::LOG4J`].
pub fn parse(line: &str) -> Option<Line> {
    let (_, message) = line.split_once(" INFO ")?;
    let (prefix, message) = message.strip_prefix('[').and_then(|it| it.split_once(']')).unwrap_or(("", message));
    let (first_word, rest) = message.trim_start().split_once(' ')?;
    match first_word {
        "Leader" | "Follower" if prefix.starts_with("Broker id=") => {
            let epoch = number_after(rest, " starts at leader epoch ")?;
            let role = match first_word {
                "Leader" => {
                    let (ids, _) = rest.split_once(" ISR [")?.1.split_once(']')?;
                    let ids = ids.split(',').filter_map(|id| id.trim().parse().ok()).take(BrokerList::CAPACITY);
                    ReplicaRole::Leader { epoch, isr: BrokerList::new(ids).sorted() }
                }
                _ => ReplicaRole::Follower { epoch, leader: number_after(rest, "Current leader is ") },
            };
            Some(Line::Role(partition_at(rest)?, role))
        }
        "Incremented" => {
            let offset = number_after(message, "Incremented log start offset to ")?;
            Some(Line::LogStart(partition_at(prefix.split_once(" partition=")?.1)?, offset))
        }
        "UNCLEAN" => {
            let partition = partition_at(rest.strip_prefix("partition change for ")?)?;
            Some(Line::UncleanElection(partition, number_after(rest.split_once("leaderEpoch: ")?.1, " -> ")?))
        }
        "Expiring" => {
            let (id, _) = rest.strip_prefix("session 0x")?.split_once(',')?;
            u64::from_str_radix(id, 16).ok().map(Line::SessionExpired)
        }
        _ if prefix.starts_with("Controller id=") => {
            number_after(rest, "successfully elected as the controller. Epoch incremented to ")
                .map(Line::ControllerElected)
        }
        _ => None,
    }
}

/// The partition at the start of a text, written as `orders-0`.
fn partition_at(text: &str) -> Option<Partition> {
    let (topic, index) = text.split([' ', ',']).next()?.rsplit_once('-')?;
    Some(Partition { topic: Name::bounded(topic), index: index.parse().ok()? })
}

fn number_after<T: std::str::FromStr>(text: &str, label: &str) -> Option<T> {
    text.split_once(label)?.1.split([' ', ',', '.']).next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const MESSAGES: [&str; 8] = [
        "[Broker id=2] Leader a-b-7 with topic id Some(6JYC3OY6QHCbcGxlFlIqeA) starts at leader epoch 2 from offset \
         57 with partition epoch 2, high watermark 57, ISR [3,2], adding replicas [] and removing replicas [] . \
         Previous leader",
        "[Broker id=2] Leader a-b-7 starts at leader epoch 2 from offset 57 with high watermark 57 ISR [2,3] \
         addingReplicas",
        "[Broker id=3] Follower a-b-7 starts at leader epoch 2 from offset 57 with partition epoch 2 and high \
         watermark 57. Current leader is -1. Previous leader Some(2) and previous leader epoch was 2. (logger)",
        "[Broker id=3] Follower a-b-7 starts at leader epoch 2 from offset 57 with high watermark 57. Previous \
         leader epoch",
        "[UnifiedLog partition=a-b-7, dir=./data] Incremented log start offset to 12 due to segment deletion \
         (UnifiedLog)",
        "[QuorumController id=1] UNCLEAN partition change for a-b-7 with topic ID x: isr: [1] -> [2], leader: -1 -> \
         2, leaderEpoch: 3 -> 4, partitionEpoch: 5 -> 6 (ReplicationControlManager)",
        "[Controller id=3] 3 successfully elected as the controller. Epoch incremented to 2 and epoch zk version is",
        "Expiring session 0x300001707de0000, timeout of 18000ms exceeded (ZooKeeperServer)",
    ];

    fn line(message: &str) -> String {
        format!("2023-11-14 22:13:47,108 INFO {message}")
    }

    #[test]
    fn the_lines_of_old_and_new_releases_are_read() {
        let partition = Partition::new("a-b", 7);
        let leader = Line::Role(partition, ReplicaRole::Leader { epoch: 2, isr: BrokerList::new([2, 3]) });
        let follower = |leader| Line::Role(partition, ReplicaRole::Follower { epoch: 2, leader });
        let expected = [
            leader,
            leader,
            follower(Some(-1)),
            follower(None),
            Line::LogStart(partition, 12),
            Line::UncleanElection(partition, 4),
            Line::ControllerElected(2),
            Line::SessionExpired(0x300001707de0000),
        ];
        assert_eq!(MESSAGES.map(|message| parse(&line(message))), expected.map(Some));
    }

    #[test]
    fn a_line_that_quotes_a_decision_or_is_cut_gives_no_other_partition() {
        for message in MESSAGES {
            assert_eq!(parse(&line(&format!("[GroupCoordinator 1]: Member {message} joined"))), None);
            for length in 0..message.len() {
                if let Some(Line::Role(partition, _) | Line::LogStart(partition, _)) = parse(&line(&message[..length]))
                {
                    assert_eq!(partition, Partition::new("a-b", 7));
                }
            }
        }
    }
}
