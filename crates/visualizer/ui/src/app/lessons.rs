//! Defines the five lessons of the scenario `basics`, and moves playback from one to the next.
//!
//! The scenario has the text of each lesson as a note, whose time is where playback pauses.

use std::ops::Range;

use plan::Trigger;
use trace::Name;

use crate::app::apply;
use crate::app::command::Command;
use crate::app::layouts::Preset;
use crate::app::view::ViewState;
use crate::layout::topics::{Cell, CellState, Instant, Line, Phrase, Row};
use crate::model::{At, Model};
pub(crate) use crate::run::catalogue::LESSONS as SCENARIO;
use crate::run::{Experiment, Job, fault_time, fork_plan, plan_of};

const SECOND: u64 = 1_000_000_000;
/// The time that plays before an added fault, in ns.
const FAULT_LEAD_IN: u64 = 2 * SECOND;
/// The most by which a lesson pauses after its note, so that its picture has what the text says. In ns.
const MAX_DELAY: u64 = SECOND;

/// A text in English and in Korean.
#[derive(Clone, Copy)]
pub(crate) struct Text(pub &'static str, pub &'static str);

impl Text {
    pub fn get(self, language: &str) -> &'static str {
        if language == "ko" { self.1 } else { self.0 }
    }
}

/// The parts of the rows of records, in the order in which the lessons explain them. A lesson hides the later ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Part {
    Topic,
    Records,
    Progress,
    Owners,
    Leaders,
}

/// The members and the rows that a lesson shows at one instant.
pub(crate) struct Picture {
    members: Vec<Phrase>,
    rows: Vec<Row>,
}

impl Picture {
    /// The picture after all events up to `time` (ns).
    pub fn at(model: &Model, time: u64) -> Picture {
        const CELLS: usize = 8;
        let event = model.index_at(time);
        let (at, contents) = (Instant { model, state: &model.state_at(event), event, time }, &model.layouts().contents);
        let mut picture = Picture { members: Vec::new(), rows: Vec::new() };
        for line in (contents.lines)(at) {
            match line {
                Line::Heading(source, reader) => picture.members = (contents.heading)(at, source, reader).members,
                Line::Row(channel, reader) => picture.rows.push((contents.row)(at, channel, reader, CELLS)),
            }
        }
        picture
    }

    fn cells(&self) -> impl Iterator<Item = &Cell> {
        self.rows.iter().flat_map(|row| &row.cells)
    }

    fn has(&self, wanted: CellState) -> bool {
        self.cells().any(|cell| matches!(cell, Cell::Record { state, .. } if *state == wanted))
    }

    fn has_records_in(&self, rows: usize) -> bool {
        self.rows.len() == rows && self.rows.iter().all(|row| !row.cells.is_empty())
    }

    /// Whether the group has so many members, which all work and own a partition.
    fn is_read_by(&self, members: usize) -> bool {
        let runs = |member: &Phrase| !member.is_trouble || member.text.ends_with("(busy)");
        let works = |member: &Phrase| runs(member) && self.rows.iter().any(|row| row.owner == *member);
        self.members.len() == members && self.members.iter().all(works)
    }

    fn has_losses(&self) -> bool {
        self.cells().any(|cell| matches!(cell, Cell::Lost(_)))
    }
}

/// The change that an experiment makes.
enum Change {
    /// A fault at the time of the lesson, as in a scenario. The faults of later lessons are left out.
    Fault(&'static str),
    Setting(Experiment),
}

/// One lesson, apart from its note.
pub(crate) struct Lesson {
    pub title: Text,
    pub part: Part,
    /// The seconds that play before the lesson pauses.
    lead_in: u64,
    /// Whether a picture has what the lesson's note says.
    pub shows: fn(&Picture) -> bool,
    /// The English words in the picture with their meanings, for readers of Korean.
    pub korean_terms: &'static str,
    /// The text of the experiment's button.
    pub invitation: Text,
    change: fn() -> Change,
    /// The seconds after the lesson's time at which the experiment pauses.
    result_after: u64,
    /// Whether a picture has what the observation says.
    pub result_shows: fn(&Picture) -> bool,
    /// The result of the experiment in one sentence. `{lost}` stands for the number of lost records.
    pub observation: Text,
}

pub(crate) const LESSONS: [Lesson; 5] = [
    Lesson {
        title: Text("Topic", "토픽"),
        part: Part::Topic,
        invitation: Text("Try it: freeze the consumer", "해 보기: 컨슈머 멈추기"),
        lead_in: 5,
        shows: |it| it.has(CellState::Waiting) || it.has(CellState::Unreplicated),
        korean_terms: "topic: 토픽",
        change: || Change::Fault("kind = \"pause\"\nnode = \"mail-service-0\"\nfor = \"25s\""),
        result_after: 9,
        result_shows: |it| it.has(CellState::Waiting) && it.members.iter().all(|member| member.is_trouble),
        observation: Text(
            "The consumer is frozen, but the shop goes on writing, and the topic keeps the unread records for it.",
            "컨슈머가 멈춰도 상점은 계속 쓰고, 토픽은 읽지 않은 레코드를 보관합니다.",
        ),
    },
    Lesson {
        title: Text("Key and partition", "키와 파티션"),
        part: Part::Records,
        invitation: Text("Try it: add a partition", "해 보기: 파티션 추가하기"),
        lead_in: 5,
        shows: |it| it.has_records_in(3),
        korean_terms: "orders/0: 토픽 orders의 파티션 0, user1: 키",
        change: || Change::Fault("kind = \"add-partitions\"\ntopic = \"orders\"\npartitions = 4"),
        result_after: 9,
        result_shows: |it| it.has_records_in(4),
        observation: Text(
            "With a fourth partition some customers move to another row, so a new order may be read before an older one.",
            "파티션이 넷이 되면 일부 고객이 다른 줄로 옮겨 가므로, 새 주문이 예전 주문보다 먼저 읽힐 수 있습니다.",
        ),
    },
    Lesson {
        title: Text("Offset", "오프셋"),
        part: Part::Progress,
        invitation: Text("Try it: crash the consumer", "해 보기: 컨슈머 죽이기"),
        lead_in: 5,
        shows: |it| it.has(CellState::Done) && it.has(CellState::Delivered),
        korean_terms: "committed: 커밋한 오프셋, lag: 랙, down: 죽음",
        change: || Change::Fault("kind = \"kill-client\"\nnode = \"mail-service-0\"\ndown = \"4s\""),
        result_after: 9,
        result_shows: |it| it.is_read_by(1) && it.has(CellState::Delivered),
        observation: Text(
            "The consumer crashes, so its commits stand still and the lag grows. Then it starts again, and reads on from the lines.",
            "컨슈머가 죽으면 커밋이 멈추고 랙이 늘어납니다. 그 뒤 다시 시작하여 세로선에서부터 읽습니다.",
        ),
    },
    Lesson {
        title: Text("Consumer group", "컨슈머 그룹"),
        part: Part::Owners,
        invitation: Text("Try it: add a third consumer", "해 보기: 세 번째 컨슈머 추가하기"),
        lead_in: 5,
        shows: |it| it.is_read_by(2),
        korean_terms: "mail-service-0, mail-service-1: 멤버",
        change: || Change::Fault("kind = \"add-member\"\nconsumer = \"mail-service\""),
        result_after: 9,
        result_shows: |it| it.is_read_by(3),
        observation: Text(
            "The group has rebalanced again, and each of its three members now owns one partition.",
            "그룹이 다시 리밸런스하여, 세 멤버가 파티션을 하나씩 맡습니다.",
        ),
    },
    Lesson {
        title: Text("Broker and leader", "브로커와 리더"),
        part: Part::Leaders,
        invitation: Text("Try it: wait only for the leader (acks=1)", "해 보기: 리더만 기다리기 (acks=1)"),
        // Playback begins before the cut, while broker-1 leads.
        lead_in: 10,
        shows: |it| {
            !it.has_losses() && it.rows.iter().all(|row| row.leader.is_some_and(|it| it.as_str() != "broker-1"))
        },
        korean_terms: "broker: 브로커, no leader: 리더 없음, lost: 사라진 레코드",
        change: || Change::Setting(Experiment::Acks(Name::new("orders"), "1")),
        result_after: 2,
        result_shows: Picture::has_losses,
        observation: Text(
            "broker-1 is cut off from the other brokers, and then crashes. With acks=1 the shop waited only for broker-1, so {lost} orders that no other broker had are lost.",
            "broker-1은 다른 브로커와 연결이 끊긴 뒤 죽습니다. acks=1에서는 상점이 broker-1만 기다렸기 때문에, 다른 브로커에 없던 주문 {lost}개가 사라집니다.",
        ),
    },
];

/// The time (ns) of each lesson. `None` unless the trace is of [`SCENARIO`].
pub(crate) fn times(model: &Model) -> Option<[u64; LESSONS.len()]> {
    let notes: [u32; LESSONS.len()] = model.outline().notes.as_slice().try_into().ok()?;
    (model.header().scenario == SCENARIO).then(|| notes.map(|index| model.at(index as usize)))
}

/// The time (ns) of the lesson that is shown.
pub(crate) fn time_of(view: &ViewState, model: &Model) -> Option<u64> {
    times(model)?.get(view.lesson?).copied()
}

/// The name of the recording of a lesson's experiment, which a browser plays in place of a new run.
pub(crate) fn recording_of(lesson: usize) -> String {
    format!("experiment-{}", lesson + 1)
}

/// The name and the plan of each lesson's experiment, so that they can be recorded. `model` is a run of the lessons.
///
/// # Errors
/// If it is not.
pub fn experiment_plans(model: &Model) -> Result<Vec<(String, String)>, String> {
    let plan = |lesson: usize| Ok((recording_of(lesson), experiment(model, lesson)?.input.expect("a fork has a plan")));
    (0..LESSONS.len()).map(plan).collect()
}

/// The job that runs a lesson's experiment.
pub(super) fn experiment(model: &Model, lesson: usize) -> Result<Job, String> {
    let times = times(model).ok_or_else(|| format!("the trace is not a run of the scenario {SCENARIO}"))?;
    let mut plan = plan_of(model)?.clone();
    match (LESSONS[lesson].change)() {
        Change::Setting(experiment) => experiment.rerun(&plan),
        Change::Fault(fault) => {
            let at = fault_time(model, model.index_at(times[lesson]))?;
            plan.faults.retain(|fault| matches!(fault.trigger, Trigger::At(start) if start < at));
            fork_plan(&plan, at, fault)
        }
    }
}

/// The times (ns) between which the experiment of the shown lesson plays.
pub(super) fn experiment_times(view: &ViewState, model: &Model) -> Option<Range<u64>> {
    let (lesson, time) = (&LESSONS[view.lesson?], time_of(view, model)?);
    let lead_in = if matches!((lesson.change)(), Change::Fault(_)) { FAULT_LEAD_IN } else { lesson.lead_in * SECOND };
    Some(time.saturating_sub(lead_in)..time + lesson.result_after * SECOND)
}

/// The first time (ns) from a lesson's note on at which the picture has what the note says.
fn pause_time(model: &Model, lesson: &Lesson, note: u64) -> u64 {
    let mut times = (model.index_at(note)..model.first_after(note + MAX_DELAY)).map(|index| model.at(index));
    times.find(|time| (lesson.shows)(&Picture::at(model, *time))).unwrap_or(note)
}

/// Plays up to a lesson, or leaves the lessons if there is no such one.
pub(super) fn begin(view: &mut ViewState, model: &Model, lesson: Option<usize>) {
    let time = lesson.and_then(|lesson| times(model)?.get(lesson).copied());
    (view.lesson, view.pause_at) = (time.and(lesson), None);
    if let Some((time, lesson)) = time.zip(lesson.and_then(|lesson| LESSONS.get(lesson))) {
        apply::apply(view, model, Command::GoTo(At::Time(time.saturating_sub(lesson.lead_in * SECOND))));
        (view.preset, view.playing, view.pause_at) = (Preset::Topics, true, Some(pause_time(model, lesson, time)));
        (view.is_paced, view.speed) = (false, 1.0);
    }
}
