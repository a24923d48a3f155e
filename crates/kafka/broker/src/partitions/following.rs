//! The partitions that a broker follows from one leader: how far each is, and which of them the next request must look at.

use std::rc::Rc;

use host::Time;
use sorted::{Map, Set};
use trace::{EventId, Partition};

use super::calm::Calm;
use super::replica::Replica;
use crate::Flaw;
use crate::local::Local;

/// How far a followed partition is with its leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stage {
    /// It must find out where its log agrees with the leader's.
    Truncating,
    /// It fetches.
    Fetching,
}

impl Stage {
    /// Where a replica begins that follows this broker now, given whether it followed the same one before.
    pub fn first(local: &Local, replica: &Replica, same_leader: bool) -> Stage {
        if same_leader && local.flaws.has(Flaw::SameLeaderSkipTruncate) {
            return Stage::Fetching;
        }
        // Without an epoch to name, the log can only be cut at the high watermark.
        let told_by_fetch = local.settings.truncates_on_fetch() && replica.latest_epoch().is_some();
        if told_by_fetch { Stage::Fetching } else { Stage::Truncating }
    }
}

/// What a request was sent for: the replica, and the epoch it was in then.
pub type Asked = (Rc<Replica>, i32);

/// A partition that is followed.
pub struct Followed {
    pub replica: Rc<Replica>,
    pub leader_epoch: i32,
    pub stage: Stage,
    /// Nothing is asked for it before.
    pub ready: Time,
    /// Whether it had all that was committed when the leader answered last.
    pub in_sync: bool,
}

/// See the module.
#[derive(Default)]
pub struct Following {
    pub partitions: Map<Partition, Followed>,
    /// Where the next request may have to ask something else than the last one, or nothing.
    pub awake: Set<Partition>,
    /// What made the next request possible.
    pub cause: EventId,
}

impl Following {
    /// Follows a replica from here on, in the epoch that it has now.
    pub fn add(&mut self, replica: Rc<Replica>, stage: Stage, cause: EventId) {
        let (partition, leader_epoch) = (replica.partition, replica.leader_epoch());
        self.partitions.insert(partition, Followed { replica, leader_epoch, stage, ready: Time::ZERO, in_sync: false });
        self.awake.insert(partition);
        self.cause = cause;
    }

    pub fn remove(&mut self, partition: Partition) {
        self.partitions.remove(&partition);
        self.awake.insert(partition);
    }

    /// Those that are awake, in this stage, and need not wait.
    pub fn ready(&self, stage: Stage, now: Time) -> Vec<Asked> {
        let awake = self.awake.iter().filter_map(|partition| self.partitions.get(partition));
        let ready = awake.filter(|it| it.stage == stage && it.ready <= now);
        ready.map(|it| (it.replica.clone(), it.leader_epoch)).collect()
    }

    /// The next requests ask the same of those that are in sync, until something changes.
    pub fn leave_out(&mut self, asked: &Map<Partition, Asked>, calm: &Rc<Calm>) {
        self.awake.retain(|partition| {
            let Some(followed) = self.partitions.get(partition) else { return false };
            let is_calm = followed.in_sync && asked.contains_key(partition);
            if is_calm {
                followed.replica.leave_out(calm);
            }
            !is_calm
        });
    }
}
