//! Test steps for the share group `mail`, whose members run on the nodes `a` and `b`. A record's sequence number is its offset.

use judge::{ClientKind, ClientSpec, ShareGroupSpec};
use trace::{EventKind, Name, ShareOutcome};

use super::{CONSUMER, PRODUCER, TestRun, email};

fn mail() -> Name {
    Name::new("mail")
}

impl TestRun {
    /// Starts a run whose only reader is a share group with a delivery limit of 2 and at most 3 records in flight.
    pub fn with_share_group(slug: &'static str) -> TestRun {
        let mut run = TestRun::new(slug);
        let members = vec![Name::new("a"), Name::new("b")];
        let member = ClientSpec { kind: ClientKind::Consumer, ..ClientSpec::default() };
        run.context.clients.remove(&Name::new(CONSUMER));
        run.context.clients.extend(members.iter().map(|name| (*name, member.clone())));
        let (topics, offset_reset) = (vec![email().topic], Name::new("latest"));
        let spec = ShareGroupSpec { members, topics, delivery_limit: 2, max_record_locks: 3, offset_reset };
        run.context.share_groups.insert(mail(), spec);
        run
    }

    pub fn share_read_committed(&mut self) -> &mut TestRun {
        self.client(PRODUCER).transactional = true;
        self.client("a").read_committed = true;
        self
    }

    pub fn store_start(&mut self, start_offset: i64, state_epoch: i32) -> &mut TestRun {
        self.emit_on_broker(
            3,
            EventKind::ShareStateStored { group: mail(), partition: email(), start_offset, state_epoch },
        )
    }

    pub fn load_share(&mut self, id: i32, start_offset: i64) -> &mut TestRun {
        let (group, partition, leader_epoch) = (mail(), email(), self.role(id).epoch());
        self.emit_on_broker(id, EventKind::SharePartitionLoaded { group, partition, start_offset, leader_epoch })
    }

    /// Broker `id` gives an offset to a member.
    pub fn share(&mut self, id: i32, member: &str, offset: i64, delivery_count: u16) -> &mut TestRun {
        let (group, partition, member, first, last) = (mail(), email(), Name::new(member), offset, offset);
        let kind =
            EventKind::ShareRecordsAcquired { group, partition, first, last, member, client: member, delivery_count };
        self.emit_on_broker(id, kind)
    }

    pub fn settle_share(&mut self, id: i32, offset: i64, outcome: ShareOutcome, is_finished: bool) -> &mut TestRun {
        let (group, partition, member, first, last) = (mail(), email(), Name::new("a"), offset, offset);
        self.emit_on_broker(
            id,
            EventKind::ShareRecordsSettled { group, partition, first, last, member, outcome, is_finished },
        )
    }

    pub fn receive(&mut self, member: &str, offset: i64, delivery_count: u16) -> &mut TestRun {
        let (group, partition, producer, sequence) = (mail(), email(), Name::new(PRODUCER), offset as u64);
        self.emit(
            member,
            EventKind::ShareRecordReceived { group, partition, offset, sequence, producer, delivery_count },
        )
    }

    pub fn work(&mut self, member: &str, offset: i64, succeeded: bool) -> &mut TestRun {
        let (group, partition, producer, sequence) = (mail(), email(), Name::new(PRODUCER), offset as u64);
        self.emit(member, EventKind::ShareRecordProcessed { group, partition, offset, sequence, producer, succeeded })
    }

    pub fn acknowledge(&mut self, member: &str, offset: i64, outcome: ShareOutcome) -> &mut TestRun {
        let (group, partition, first, last, error) = (mail(), email(), offset, offset, Name::new(""));
        self.emit(member, EventKind::ShareAcknowledged { group, partition, first, last, outcome, error })
    }
}
