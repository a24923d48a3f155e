//! `control-fencing` (O8): checks the fencing of controllers in ZooKeeper mode.
//!
//! - A broker applies control requests only from the newest controller that it knows, and only for its current broker
//!   epoch. Until it registers after a start, it applies none meant for an earlier registration.
//! - A broker rejects a request for its broker epoch only if it has a newer one.
//! - A deposed controller's decision is not stored after its successor's epoch is.
//! - A controller epoch belongs to one broker.
//!
//! Sources: KAFKA-6082 (controller epoch checked within the write), KAFKA-1188, KIP-380 (broker epoch), KAFKA-9839.
//! Legal: a request with a newer broker epoch than the broker's own (KAFKA-9839); a lower controller epoch after a
//! restart, since it is kept only in memory; a decision that was stored in time and reported late (zxids decide, not
//! the order of events).
//! Not checked: requests that are rejected for their controller epoch.

use judge::{Findings, ViolationDraft};
use sorted::Map;
use trace::{EventId, EventKind, Name, Partition};

use crate::judge::{EventContext, Oracle};
use crate::sparse::Table;

/// A decision that is checked by zxid once its znode change is known.
struct PendingWrite {
    partition: Partition,
    version: i32,
    controller_epoch: i32,
    event: EventId,
}

#[derive(Default)]
pub(crate) struct ControlFencing {
    /// The highest controller epoch that each broker has applied since its start.
    applied: Table<Name, (i32, EventId)>,
    elected: Map<i32, (Name, EventId)>,
    /// Version and zxid of every change of /controller_epoch.
    epoch_change_zxids: Map<i32, u64>,
    /// Controller epoch minus version of /controller_epoch.
    epoch_offset: Option<i32>,
    /// Zxids of the partitions' state znodes, by partition and version.
    state_zxids: Map<(Partition, i32), u64>,
    paths: Table<Name, Option<Partition>>,
    pending: Vec<PendingWrite>,
}

impl Oracle for ControlFencing {
    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        match &event.kind {
            EventKind::NodeStarted { .. } => {
                self.applied.swap_remove(&event.node);
            }
            EventKind::ControlApplied { api, controller_epoch, broker_epoch, own_broker_epoch } => {
                let epochs = (*controller_epoch, *broker_epoch, *own_broker_epoch);
                self.on_applied(ctx, *api, epochs, findings);
            }
            EventKind::ControlRefused { api, broker_epoch, error, .. } if error.as_str() == "STALE_BROKER_EPOCH" => {
                check_rejected(ctx, *api, *broker_epoch, findings);
            }
            EventKind::ControllerElected { epoch } => self.on_elected(ctx, *epoch, findings),
            EventKind::ZnodeChanged { path, version, zxid, .. } => {
                self.on_znode_changed(*path, *version, *zxid, ctx, findings)
            }
            EventKind::LeadershipDecided { partition, partition_epoch, controller_epoch, .. } => {
                findings.count_check();
                let (version, controller_epoch) = (*partition_epoch, *controller_epoch);
                let pending = PendingWrite { partition: *partition, version, controller_epoch, event: event.id };
                if !self.check_write(ctx, &pending, findings) {
                    self.pending.push(pending);
                }
            }
            _ => {}
        }
    }
}

/// The controller does not repeat a rejected request, so the broker would never learn of its roles (KAFKA-9839).
fn check_rejected(ctx: &EventContext, api: Name, broker_epoch: i64, findings: &mut Findings) {
    let Some(node) = ctx.world.node(ctx.event.node) else { return };
    findings.count_check();
    if broker_epoch >= node.broker_epoch {
        let summary = format!(
            "{} rejected {api} for its broker epoch {broker_epoch} as stale, and its own is {}",
            ctx.event.node, node.broker_epoch
        );
        findings.raise(ViolationDraft::at(ctx.event, None, "rejected-current", summary));
    }
}

impl ControlFencing {
    fn on_applied(&mut self, ctx: &EventContext, api: Name, epochs: (i32, i64, i64), findings: &mut Findings) {
        let (controller_epoch, broker_epoch, own_broker_epoch) = epochs;
        let event = ctx.event;
        findings.count_check();
        let highest = self.applied.entry(event.node).or_insert((controller_epoch, event.id));
        if controller_epoch < highest.0 {
            let summary = format!(
                "{} applied {api} of controller epoch {controller_epoch} after one of epoch {}",
                event.node, highest.0
            );
            findings.raise(ViolationDraft::at(event, None, "old-controller", summary).with_evidence([highest.1]));
        } else if controller_epoch > highest.0 {
            *highest = (controller_epoch, event.id);
        }
        let registered = ctx.world.node(event.node).map_or(-1, |node| node.broker_epoch);
        let since = if own_broker_epoch >= 0 {
            format!("it is {own_broker_epoch} since it registered again")
        } else {
            "it has started again since, and is not registered".to_owned()
        };
        if broker_epoch >= 0
            && (broker_epoch < own_broker_epoch || (own_broker_epoch < 0 && broker_epoch <= registered))
        {
            let summary = format!("{} applied {api} meant for its broker epoch {broker_epoch}; {since}", event.node);
            findings.raise(ViolationDraft::at(event, None, "old-incarnation", summary));
        }
    }

    fn on_elected(&mut self, ctx: &EventContext, epoch: i32, findings: &mut Findings) {
        findings.count_check();
        let event = ctx.event;
        let (holder, first) = *self.elected.entry(epoch).or_insert((event.node, event.id));
        if holder != event.node {
            let summary = format!("{} became the controller of epoch {epoch}, as {holder} did before", event.node);
            findings.raise(ViolationDraft::at(event, None, "two-controllers", summary).with_evidence([first]));
        }
        // Another candidate may have raised the epoch since, so the largest difference is the true one.
        if let Some((version, _)) = self.epoch_change_zxids.last_key_value() {
            let epoch_offset = epoch.saturating_sub(*version);
            self.epoch_offset = Some(self.epoch_offset.map_or(epoch_offset, |known| known.max(epoch_offset)));
        }
    }

    fn on_znode_changed(&mut self, path: Name, version: i32, zxid: u64, ctx: &EventContext, findings: &mut Findings) {
        if path.as_str() == "/controller_epoch" {
            self.epoch_change_zxids.insert(version, zxid);
            return;
        }
        let Some(partition) = *self.paths.entry(path).or_insert_with(|| parse_state_path(path.as_str())) else {
            return;
        };
        self.state_zxids.insert((partition, version), zxid);
        let mut pending = std::mem::take(&mut self.pending);
        pending.retain(|pending| {
            (pending.partition, pending.version) != (partition, version) || !self.check_write(ctx, pending, findings)
        });
        self.pending = pending;
    }

    /// Checks whether a controller wrote after its epoch had ended. Returns false if the write's zxid is not known yet.
    fn check_write(&self, ctx: &EventContext, write: &PendingWrite, findings: &mut Findings) -> bool {
        let stale = match (self.epoch_offset, self.state_zxids.get(&(write.partition, write.version))) {
            (Some(epoch_offset), Some(zxid)) => self
                .epoch_change_zxids
                .get(&write.controller_epoch.saturating_add(1).saturating_sub(epoch_offset))
                .is_some_and(|fence| zxid > fence),
            (Some(_), None) => return false,
            // Without ZooKeeper's events in the trace, fall back on the order of events.
            (None, _) => self.elected.last_key_value().is_some_and(|(newest, _)| write.controller_epoch < *newest),
        };
        if stale {
            let newer = self.elected.range(write.controller_epoch.saturating_add(1)..).next();
            let summary = format!(
                "{}: the controller of epoch {} stored a decision (version {}) after epoch {} had begun",
                write.partition,
                write.controller_epoch,
                write.version,
                write.controller_epoch.saturating_add(1)
            );
            let evidence = [write.event, newer.map_or(EventId::ROOT, |(_, (_, event))| *event)];
            let draft = ViolationDraft::at(ctx.event, Some(write.partition), "deposed-controller-wrote", summary);
            findings.raise(draft.with_evidence(evidence));
        }
        true
    }
}

/// Parses the partition from the path `/brokers/topics/TOPIC/partitions/INDEX/state`.
fn parse_state_path(path: &str) -> Option<Partition> {
    let rest = path.strip_prefix("/brokers/topics/")?.strip_suffix("/state")?;
    let (topic, index) = rest.split_once("/partitions/")?;
    Some(Partition::new(topic, index.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use trace::ZnodeChange::{Created, DataChanged};
    use trace::{EventKind, Name};

    use crate::testing::{STATE_ZNODE, TestRun};

    fn new_run() -> TestRun {
        TestRun::new("control-fencing")
    }

    #[test]
    fn requests_with_increasing_controller_epochs_pass() {
        new_run()
            .apply_control(2, 1, 102)
            .elect_controller(2, 2)
            .apply_control(2, 2, 102)
            .apply_control(1, 2, 101)
            .assert_passes();
    }

    #[test]
    fn applying_a_request_of_an_older_controller_is_reported() {
        new_run().apply_control(2, 2, 102).apply_control(2, 1, 102).assert_violations(&["old-controller"]);
    }

    #[test]
    fn rejecting_a_request_of_a_newer_broker_epoch_is_reported() {
        let rejected = |broker_epoch| EventKind::ControlRefused {
            api: Name::new("LeaderAndIsr"),
            controller_epoch: 1,
            broker_epoch,
            error: Name::new("STALE_BROKER_EPOCH"),
        };
        new_run().emit_on_broker(2, rejected(90)).assert_passes();
        new_run().emit_on_broker(2, rejected(110)).assert_violations(&["rejected-current"]);
    }

    #[test]
    fn restarted_broker_may_apply_a_lower_controller_epoch() {
        new_run().apply_control(2, 2, 102).crash(2).restart(2, 0).apply_control(2, 1, 202).assert_passes();
    }

    #[test]
    fn request_for_an_older_broker_epoch_is_reported_but_not_for_a_newer_one() {
        // KIP-380 for the older epoch, KAFKA-9839 for the newer one.
        new_run().crash(2).restart(2, 0).apply_control(2, 1, 102).assert_violations(&["old-incarnation"]);
        new_run().apply_control(2, 1, 103).assert_passes();
    }

    #[test]
    fn unregistered_broker_that_applies_a_request_for_its_old_registration_is_reported() {
        new_run().crash(2).boot(2, 0).apply_control_unregistered(2, 1, 102).assert_violations(&["old-incarnation"]);
        new_run().crash(2).boot(2, 0).apply_control_unregistered(2, 1, 202).assert_passes();
    }

    #[test]
    fn two_controllers_in_one_epoch_are_reported() {
        new_run().elect_controller(2, 2).elect_controller(3, 2).assert_violations(&["two-controllers"]);
    }

    #[test]
    fn write_by_a_deposed_controller_is_reported() {
        // zombie-controller-zk-write, KAFKA-6082: zxid 12 is after the fence at zxid 11.
        let mut run = new_run();
        run.znode("/controller_epoch", Created, 0, 0, 5).elect_controller(1, 5).znode(
            "/controller_epoch",
            DataChanged,
            1,
            0,
            11,
        );
        run.elect_controller(2, 6).znode(STATE_ZNODE, DataChanged, 9, 0, 12).decide_as(2, 1, &[2, 3], 9, 5);
        run.assert_violations(&["deposed-controller-wrote"]);
    }

    #[test]
    fn write_stored_in_time_but_reported_late_passes() {
        let mut run = new_run();
        run.znode("/controller_epoch", Created, 0, 0, 5).elect_controller(1, 5).znode(
            STATE_ZNODE,
            DataChanged,
            9,
            0,
            10,
        );
        run.znode("/controller_epoch", DataChanged, 1, 0, 11)
            .elect_controller(2, 6)
            .decide_as(2, 1, &[2, 3], 9, 5)
            .assert_passes();
    }
}
