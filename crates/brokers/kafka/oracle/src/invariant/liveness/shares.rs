//! Part of `liveness`: checks that a share group with a running member has no work left at the end.
//!
//! Legal: a processed record whose acknowledgement is still on its way; with a live core, a group whose coordinators may be unable to
//! recover.

use judge::{Context, Findings, LivenessExemption, ViolationDraft};
use trace::{Event, Partition, StopReason};

use super::{Liveness, min_insync};
use crate::fold::{PartitionFold, World};
use crate::invariant::exemption::prove_unrecoverable;
use crate::records::Records;
use crate::share::SharePartition;
use crate::share::fates::{is_done, live_member};

impl Liveness {
    pub(super) fn check_share_groups(
        &mut self,
        (world, records): (&World, &Records),
        context: &Context,
        event: &Event,
        findings: &mut Findings,
    ) {
        for (&group, spec) in &context.share_groups {
            let running = live_member(world, spec);
            let Some(member) = running.or(spec.members.first().copied()) else { continue };
            for (_, fold) in world.current().filter(|(_, fold)| spec.topics.contains(&fold.partition.topic)) {
                let (partition, Some(leader)) = (fold.partition, fold.leader()) else { continue };
                findings.count_check();
                let state = records.shares.get(group, partition);
                let start = state.and_then(|it| it.stored_start).map_or(0, |(start, _)| start).max(leader.log.start);
                let batches = leader.log.range(start, leader.hw).iter();
                let batches = batches.filter(|it| world.is_delivered_to(partition, it, context.clients.get(&member)));
                let mut offsets = batches.flat_map(|batch| batch.base.max(start)..batch.end());
                let Some(offset) = offsets.find(|it| !state.is_some_and(|state| is_done(state, spec, *it))) else {
                    continue;
                };
                if self.try_excuse(world, context, partition, findings) {
                    continue;
                }
                if let Some(proof) = self.prove_uncoordinated(world, context, group) {
                    let proof = format!("share group {group} cannot read {partition}: {proof}");
                    findings.stats.exemptions.push(LivenessExemption { partition, group: Some(group), proof });
                    continue;
                }
                let is_open = |offset: &i64| state.is_some_and(|state| !is_done(state, spec, *offset));
                let open = std::iter::once(offset).chain(offsets).filter(is_open);
                // The delivery limit may just have finished the record of the last failure.
                let mut candidates = open.chain(state.and_then(|it| it.last_failed));
                if let Some(draft) = candidates.find_map(|it| stuck_member(world, event, (partition, it), state?)) {
                    findings.raise(draft);
                    continue;
                }
                // `never-read` reports a group whose members have all exited.
                if running.is_none() {
                    continue;
                }
                let summary = format!(
                    "{partition}: share group {group} of {member} has not finished offset {offset}, and the high watermark is {}",
                    leader.hw
                );
                findings.raise(ViolationDraft::at(event, Some(partition), "lag", summary).about(member));
            }
        }
    }

    /// The proof that a partition of a topic in which share groups store their members or their state cannot recover.
    fn prove_uncoordinated(&self, world: &World, context: &Context, group: trace::Name) -> Option<String> {
        let core = context.core.as_ref()?;
        let of_members = world.offsets_partition(group);
        let is_needed = |fold: &&PartitionFold| {
            Some(fold.partition) == of_members || fold.partition.topic.as_str() == "__share_group_state"
        };
        world.current().map(|(_, fold)| fold).filter(is_needed).find_map(|fold| {
            let min_insync = min_insync(context, fold);
            let proof = prove_unrecoverable((world, context.kraft), core, self.controller, min_insync, fold)?;
            Some(format!("{} cannot recover: {proof}", fold.partition))
        })
    }
}

/// The violation, if a member exits on the record at this offset, or keeps failing on it.
fn stuck_member(
    world: &World,
    event: &Event,
    (partition, offset): (Partition, i64),
    state: &SharePartition,
) -> Option<ViolationDraft> {
    let history = state.history(offset);
    let (node, failure) = history.last_failure?;
    let (kind, problem) = match world.node(node)?.last_stop {
        Some(StopReason::Exit) if history.has_open_failure => ("crash-loop", "is in a crash loop: it crashes on"),
        _ if history.has_open_failure && history.failures > u32::from(history.max_count) => {
            ("poison-record", "is stuck: every attempt fails on")
        }
        _ => return None,
    };
    let summary = format!("{partition}: {node} {problem} the record at offset {offset}");
    Some(ViolationDraft::at(event, Some(partition), kind, summary).with_evidence([failure]))
}
