//! Test steps for the deadlines of recoveries.

use judge::RecoverySpec;
use plan::TRANSACTIONS_TOPIC;
use trace::{EventKind, Name, Partition, StopReason, ZabRole};

use super::{CONSUMER, PRODUCER, SECOND, TestRun, email, list};
use crate::invariant::timing::{ClientTiming, Timing};

impl TestRun {
    /// Starts a run whose cluster has been healthy for a minute. The first voter leads, and with ZooKeeper broker 3 is
    /// the controller. The margin is 5 s, an election takes 20 s, and every other step 10 s.
    pub fn with_deadlines(kraft: bool) -> TestRun {
        let mut run = TestRun::new("liveness");
        let names = |stem: &str| (1..=3).map(|id| Name::new(&format!("{stem}-{id}"))).collect();
        let step = 10 * SECOND;
        run.context.recovery = Some(RecoverySpec {
            brokers: names("broker"),
            voters: names(if kraft { "controller" } else { "zk" }),
            margin_ns: 5 * SECOND,
            election_ns: 20 * SECOND,
            session_ns: step,
            registration_ns: step,
            control_retry_ns: step,
            fetch_retry_ns: step,
            isr_shrink_ns: step,
            isr_notification_ns: 0,
            marker_retry_ns: step,
            transaction_ns: Some(step),
            max_min_insync: [(email().topic, 2), (Name::new(TRANSACTIONS_TOPIC), 1)].into(),
            readers: [(Name::new(CONSUMER), step)].into(),
            ..RecoverySpec::default()
        });
        run.use_timing();
        if kraft {
            run.kraft().activate_controller(1, 2);
        } else {
            run.set_zab_role(1, ZabRole::Leading).set_zab_role(2, ZabRole::Following);
            run.set_zab_role(3, ZabRole::Following).elect_controller(3, 2);
        }
        run.chaos().elapse(60);
        run
    }

    /// Every request may take 100 ms, a client's failover 10 s, and the delivery of a record 120 s.
    pub fn use_timing(&mut self) -> &mut TestRun {
        let client = ClientTiming { round: SECOND / 10, failover: 10 * SECOND, delivery: 120 * SECOND };
        let [writers, readers] = [PRODUCER, CONSUMER].map(|name| [(Name::new(name), client)].into());
        self.world.timing = Timing { replica_round: Some(client.round), writers, readers };
        self
    }

    pub fn recovery_spec(&mut self) -> &mut RecoverySpec {
        self.context.recovery.as_mut().expect("the run has deadlines")
    }

    /// Waits, with an unrelated event every second.
    pub fn elapse(&mut self, seconds: u64) -> &mut TestRun {
        (0..seconds).fold(self, |run, _| run.wait(1).session_view(9, 0))
    }

    /// Asserts that exactly these recoveries were overdue so far.
    #[track_caller]
    pub fn assert_overdue(&mut self, kinds: &[&str]) -> &mut TestRun {
        let (findings, _) = self.judge(&["liveness"]);
        let found: Vec<&str> =
            findings.iter().filter_map(|it| it.signature.strip_prefix("liveness/recovery/")).collect();
        assert_eq!(found, kinds, "{findings:#?}");
        self
    }

    /// Asserts that a recovery is not overdue after `seconds`, and is overdue 3 s later.
    #[track_caller]
    pub fn assert_overdue_after(&mut self, seconds: u64, kind: &str) {
        self.elapse(seconds - 1).assert_overdue(&[]).elapse(3).assert_overdue(&[kind]);
    }

    /// Asserts that no recovery becomes overdue, however long nothing happens.
    #[track_caller]
    pub fn assert_never_overdue(&mut self) {
        self.elapse(200).assert_overdue(&[]);
    }

    pub fn stop_node(&mut self, node: &str) -> &mut TestRun {
        self.emit(node, EventKind::NodeStopped { reason: StopReason::Crash })
    }

    pub fn activate_controller(&mut self, controller: i32, epoch: i32) -> &mut TestRun {
        self.become_quorum_leader(controller, epoch);
        self.emit(&format!("controller-{controller}"), EventKind::ControllerElected { epoch })
    }

    /// These nodes learn that the metadata log is committed up to `to`.
    pub fn learn_metadata(&mut self, nodes: &[&str], to: i64) -> &mut TestRun {
        nodes.iter().fold(self, |run, node| run.emit(node, EventKind::MetadataCommitted { to, epoch: 2 }))
    }

    /// The controller stores an empty ISR with these eligible leader replicas.
    pub fn keep_eligible(&mut self, eligible: &[i32]) -> &mut TestRun {
        let (partition, eligible, last_known) = (email(), list(eligible), list(&[1]));
        self.emit("controller-1", EventKind::EligibleReplicasStored { partition, eligible, last_known }).decide(-1, &[])
    }

    /// A broker takes its replica offline.
    pub fn take_offline(&mut self, id: i32) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::ReplicaStopped { partition: email(), deleted: false })
    }

    pub fn reassign(&mut self, replicas: &[i32], removing: &[i32]) -> &mut TestRun {
        let (replicas, adding, removing) = (list(replicas), list(&[]), list(removing));
        self.emit_on_broker(3, EventKind::ReplicasPlaced { partition: email(), replicas, adding, removing })
    }

    /// Broker 1 leads the only partition and replica of an internal topic.
    pub fn lead_internal_topic(&mut self, topic: &str) -> &mut TestRun {
        let (partition, isr) = (Partition::new(topic, 0), list(&[1]));
        self.emit_on_broker(1, EventKind::PartitionCreated { partition, replicas: isr });
        self.emit_on_broker(
            1,
            EventKind::BecameLeader { partition, leader_epoch: 0, log_end: 0, isr, partition_epoch: 0 },
        )
    }

    /// Broker 1 loads the groups in the only partition of `topic`.
    pub fn load_groups_of(&mut self, topic: &str) -> &mut TestRun {
        let partition = Partition::new(topic, 0);
        self.emit_on_broker(1, EventKind::CoordinatorLoaded { partition, leader_epoch: 0, groups: 0, offsets: 0 })
    }
}
