//! Keeps, for each reader and partition, which consumer read which offsets and why it stopped. The causes of repeated
//! and missed work come from here.

use std::ops::Range;

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, Name, Partition, StopReason};

use super::moves::MoveReason;
use crate::sparse::HintedTable;

/// The first event by which a consumer ceased to own a partition.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub(crate) enum SpanEnd {
    Killed,
    Exited,
    Revoked,
    /// The member found that it was no longer in the group.
    Lost,
    /// Another member took its `group.instance.id`.
    Fenced,
    /// The member exceeded the timeout with this name.
    TimedOut(&'static str),
}

impl SpanEnd {
    /// The predicate of a sentence about the consumer.
    pub fn describe(self) -> String {
        match self {
            SpanEnd::Killed => "was killed".into(),
            SpanEnd::Exited => "exited".into(),
            SpanEnd::Revoked => "gave the partition up".into(),
            SpanEnd::Lost => "lost its membership".into(),
            SpanEnd::Fenced => "was fenced by a member with the same group.instance.id".into(),
            SpanEnd::TimedOut(setting) => format!("exceeded {setting}"),
        }
    }
}

/// One consumer's reading of one partition, from a `PositionReset` to the next.
#[derive(Clone, Debug)]
pub(crate) struct ReadSpan {
    pub consumer: Name,
    pub moved: MoveReason,
    /// The group's committed offset when the span began, or 0.
    pub committed: i64,
    pub end: Option<SpanEnd>,
    /// The offset and error of the last commit that failed.
    pub failed_commit: Option<(i64, Name)>,
    /// Whether the process stopped before the consumer polled the partition in another span.
    pub has_stopped: bool,
    began: EventId,
    /// From the first position to the end of the processed offsets.
    pub offsets: Range<i64>,
}

#[derive(Default)]
pub(crate) struct ReadSpans {
    /// By reader and partition, oldest first.
    spans: HintedTable<(Name, Partition), Vec<ReadSpan>>,
    /// The member id with which each consumer last got partitions.
    members: Map<Name, Name>,
    /// The members that use the consumer protocol, whose session timeout is a setting of the brokers.
    reconciled: Set<Name>,
    /// The groups in which a member got a partition.
    assigned: Set<Name>,
}

impl ReadSpans {
    pub fn begin(&mut self, event: &Event, key: (Name, Partition), to: i64, moved: MoveReason, committed: i64) {
        let (consumer, began) = (event.node, event.id);
        let span = ReadSpan {
            consumer,
            moved,
            committed,
            end: None,
            has_stopped: false,
            failed_commit: None,
            began,
            offsets: to..to,
        };
        self.spans.slot(key, Vec::new).push(span);
    }

    /// Notes that a consumer has processed the offsets below `end`.
    #[inline]
    pub fn on_processed(&mut self, key: (Name, Partition), consumer: Name, end: i64) {
        if let Some(span) = self.current(key, consumer) {
            span.offsets.end = span.offsets.end.max(end);
        }
    }

    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::PartitionsAssigned { group, member, partitions, .. } => {
                self.members.insert(event.node, *member);
                self.assigned.extend((!partitions.is_empty()).then_some(*group));
            }
            EventKind::MemberReconciled { member, .. } => _ = self.reconciled.insert(*member),
            EventKind::CommitFailed { group, partition, offset, error, .. } => {
                if let Some(span) = self.current((*group, *partition), event.node) {
                    span.failed_commit = Some((*offset, *error));
                }
            }
            EventKind::PartitionsRevoked { group, partitions, lost, .. } => {
                for partition in partitions {
                    if let Some(span) = self.current((*group, *partition), event.node) {
                        span.end.get_or_insert(if *lost { SpanEnd::Lost } else { SpanEnd::Revoked });
                    }
                }
            }
            EventKind::NodeStopped { reason: StopReason::Exit | StopReason::Panic } => {
                self.end_all(event.node, SpanEnd::Exited)
            }
            EventKind::NodeStopped { .. } => self.end_all(event.node, SpanEnd::Killed),
            EventKind::MemberLeft { member, reason, .. } => self.on_member_left(*member, reason.as_str()),
            _ => {}
        }
    }

    fn on_member_left(&mut self, member: Name, reason: &str) {
        let Some((&consumer, _)) = self.members.iter().find(|(_, id)| **id == member) else { return };
        let end = match reason {
            "replaced" => SpanEnd::Fenced,
            "session-timeout" if self.reconciled.contains(&member) => {
                SpanEnd::TimedOut("group.consumer.session.timeout.ms")
            }
            "session-timeout" => SpanEnd::TimedOut("session.timeout.ms"),
            // A consumer that closes revokes its partitions before it leaves, so its spans have ended by now.
            "left" | "rebalance-timeout" => SpanEnd::TimedOut("max.poll.interval.ms"),
            _ => SpanEnd::Lost,
        };
        self.end_all(consumer, end);
    }

    fn end_all(&mut self, consumer: Name, end: SpanEnd) {
        for span in self.spans.values_mut().filter_map(|all| all.iter_mut().rfind(|it| it.consumer == consumer)) {
            span.end.get_or_insert(end);
            span.has_stopped |= matches!(end, SpanEnd::Killed | SpanEnd::Exited);
        }
    }

    #[inline]
    fn current(&mut self, key: (Name, Partition), consumer: Name) -> Option<&mut ReadSpan> {
        self.spans.get_mut(&key)?.iter_mut().rfind(|span| span.consumer == consumer)
    }

    /// The spans that began after the event `since`.
    fn since(&self, key: (Name, Partition), since: Option<EventId>) -> &[ReadSpan] {
        let all = self.spans.get(&key).map_or(&[][..], Vec::as_slice);
        &all[all.partition_point(|span| Some(span.began) <= since)..]
    }

    /// Whether a member of the group ever got a partition.
    pub fn was_assigned(&self, group: Name) -> bool {
        self.assigned.contains(&group)
    }

    /// The last span that began at or below an offset.
    pub fn last_reaching(&self, key: (Name, Partition), offset: i64) -> Option<&ReadSpan> {
        self.since(key, None).iter().rfind(|span| span.offsets.start <= offset)
    }

    /// For an offset that was processed twice: the last span of the consumer that had it first, and the span that went back.
    pub fn find_rewind(
        &self,
        key: (Name, Partition),
        since: Option<EventId>,
        offset: i64,
    ) -> Option<(&ReadSpan, &ReadSpan)> {
        let all = self.since(key, since);
        let all = &all[all.iter().position(|span| span.offsets.contains(&offset))?..];
        let back = 1 + all[1..].iter().position(|span| span.offsets.start <= offset)?;
        Some((all[..back].iter().rfind(|span| span.consumer == all[0].consumer)?, &all[back]))
    }
}
