//! Tells the changes of a partition or a queue between the beginning and the end of a wait for it.

use figures::kafka::life::Readers;
use figures::text::format_time;
use state::story::Wait;
use trace::{Event, EventKind, Name, Partition, Subject};

use super::{Observed, SECOND, changes, observe, step};
use crate::explanation::{Step, StepKind};

/// The first time after a wait, whose length is rounded to seconds.
pub(super) fn end_of(wait: &Wait) -> u64 {
    wait.at.saturating_add(wait.seconds.saturating_add(1).saturating_mul(SECOND))
}

/// `partition` is the one that the violation names.
pub(super) fn steps(run: Observed<'_>, wait: &Wait, partition: Option<Partition>) -> Vec<Step> {
    let events = run.events;
    let during =
        &events[events.partition_point(|it| it.at < wait.at)..events.partition_point(|it| it.at < end_of(wait))];
    let Some(beginning) = during.first() else { return Vec::new() };
    let watch = Watch { wait, during, readers: Readers::of(events) };
    let topic = Name::new(&wait.place);
    let mut partitions: Vec<Partition> =
        events.iter().filter_map(|it| it.kind.partition()).filter(|it| it.topic == topic).collect();
    partitions.sort_unstable();
    partitions.dedup();
    if let Some(named) = partition.filter(|named| named.topic == topic) {
        partitions = vec![named];
    }
    let courses = partitions.into_iter().map(|it| watch.course(Subject::Partition(it)));
    let course = courses.min_by_key(|course| (course.has_progress, course.end.is_none(), course.changes.is_empty()));
    let course = course.unwrap_or_else(|| watch.course(Subject::Queue(topic)));

    let place = course.place.partition().map_or(wait.place.clone(), |partition| partition.to_string());
    let (activity, progress) = if wait.is_write { ("write to", "writes to") } else { ("read", "reads") };
    let first = if course.has_progress {
        format!("{} slows down", wait.label)
    } else {
        format!("{} begins to wait to {activity} {place}", wait.label)
    };
    let remark = format!("at {}", format_time(wait.at));
    let mut steps = vec![Step { at: Some(wait.at), remark, ..step(beginning, StepKind::Failed, first) }];
    for change in course.changes.iter().map(|event| observe(run, event, StepKind::Unusual)) {
        if steps.iter().all(|earlier| earlier.text != change.text) {
            steps.push(change);
        }
    }
    steps.extend(
        course.end.map(|event| step(event, StepKind::Usual, format!("{} {progress} {place} again", event.node))),
    );
    steps
}

/// The events of a wait.
struct Watch<'a> {
    wait: &'a Wait,
    during: &'a [Event],
    readers: Readers,
}

/// The course of a wait in one partition or queue.
struct Course<'a> {
    place: Subject,
    /// Whether the client made progress there in the midst of the wait.
    has_progress: bool,
    /// The progress that ended the wait.
    end: Option<&'a Event>,
    changes: Vec<&'a Event>,
}

impl<'a> Watch<'a> {
    fn course(&self, place: Subject) -> Course<'a> {
        let middle = self.wait.at.saturating_add(self.wait.seconds.saturating_mul(SECOND / 2));
        let next = self.during.iter().find(|event| event.at > middle && self.is_progress(place, event));
        let end = next.filter(|event| event.at.saturating_add(2 * SECOND) >= end_of(self.wait));
        let before_end = self.during.iter().take_while(|event| end.is_none_or(|end| event.id < end.id));
        let changes = before_end.filter(|event| self.is_change(place, event)).collect();
        Course { place, has_progress: next.is_some() && end.is_none(), end, changes }
    }

    fn is_client(&self, node: Name) -> bool {
        judge::service_of(node) == self.wait.client
            || self.readers.get(node).is_some_and(|it| it.as_str() == self.wait.client)
    }

    fn is_progress(&self, place: Subject, event: &Event) -> bool {
        let is_progress = match event.kind {
            EventKind::RecordAcked { partition, .. } => self.wait.is_write && place == Subject::Partition(partition),
            EventKind::MessageConfirmed { .. } => self.wait.is_write,
            EventKind::RecordProcessed { partition, .. } | EventKind::ShareRecordProcessed { partition, .. } => {
                !self.wait.is_write && place == Subject::Partition(partition)
            }
            EventKind::MessageProcessed { queue, .. } => !self.wait.is_write && place == Subject::Queue(queue),
            _ => false,
        };
        is_progress && self.is_client(event.node)
    }

    fn is_change(&self, place: Subject, event: &Event) -> bool {
        if self.wait.is_write {
            return changes::is_change_of(place, event)
                || (changes::interrupts_writer(event) && self.is_client(event.node));
        }
        let is_of_place =
            changes::is_change_of(place, event) && !matches!(event.kind, EventKind::ProduceRefused { .. });
        let is_of_reader = changes::interrupts_reader(place, event) || changes::starts_reader(place, event);
        is_of_place || (is_of_reader && self.is_client(event.node))
    }
}
