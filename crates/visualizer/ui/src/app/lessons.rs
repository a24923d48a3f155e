//! Defines the five lessons of the scenario `basics`, and moves playback from one to the next.
//!
//! The scenario has the text of each lesson as a note, whose time is where playback pauses.

use trace::Name;

use crate::app::apply;
use crate::app::command::Command;
use crate::app::layouts::Preset;
use crate::app::view::ViewState;
use crate::model::{At, Model};
pub(crate) use crate::run::catalogue::LESSONS as SCENARIO;
use crate::run::{Experiment, QuickFault, fork};

/// The time that plays before a lesson, and after the start of an experiment. In ns.
const LEAD_IN: u64 = 5_000_000_000;
const EXPERIMENT: u64 = 9_000_000_000;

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

/// One lesson, apart from its note.
pub(crate) struct Lesson {
    pub title: Text,
    pub part: Part,
    /// The text of the experiment's button.
    pub invitation: Text,
    pub experiment: fn() -> Command,
    /// The result of the experiment in one sentence. `{lost}` stands for the number of lost records.
    pub observation: Text,
}

pub(crate) const LESSONS: [Lesson; 5] = [
    Lesson {
        title: Text("Topic", "토픽"),
        part: Part::Topic,
        invitation: Text("Try it: freeze the consumer", "해 보기: 컨슈머 멈추기"),
        experiment: || Command::Inject(QuickFault::Pause(Name::new("mail-service-0"))),
        observation: Text(
            "The consumer is frozen, but the shop goes on writing, and the topic keeps the unread records for it.",
            "컨슈머가 멈춰도 상점은 계속 쓰고, 토픽은 읽지 않은 레코드를 보관합니다.",
        ),
    },
    Lesson {
        title: Text("Key and partition", "키와 파티션"),
        part: Part::Records,
        invitation: Text("Try it: add a partition", "해 보기: 파티션 추가하기"),
        experiment: || Command::Try(Experiment::AddPartition(Name::new("orders"), 4)),
        observation: Text(
            "With a fourth partition some customers move to another row, so a new order may be read before an older one.",
            "파티션이 넷이 되면 일부 고객이 다른 줄로 옮겨 가므로, 새 주문이 예전 주문보다 먼저 읽힐 수 있습니다.",
        ),
    },
    Lesson {
        title: Text("Offset", "오프셋"),
        part: Part::Progress,
        invitation: Text("Try it: crash the consumer", "해 보기: 컨슈머 죽이기"),
        experiment: || Command::Inject(QuickFault::Crash(Name::new("mail-service-0"))),
        observation: Text(
            "The consumer has crashed, so its commits stand still and the lag grows until it starts again from the lines.",
            "컨슈머가 죽어서 커밋이 멈추고, 세로선에서 다시 시작할 때까지 랙이 늘어납니다.",
        ),
    },
    Lesson {
        title: Text("Consumer group", "컨슈머 그룹"),
        part: Part::Owners,
        invitation: Text("Try it: add a third consumer", "해 보기: 세 번째 컨슈머 추가하기"),
        experiment: || Command::Try(Experiment::AddConsumer(Name::new("mail-service"))),
        observation: Text(
            "The group has rebalanced again, and each of its three members now owns one partition.",
            "그룹이 다시 리밸런스하여, 세 멤버가 파티션을 하나씩 맡습니다.",
        ),
    },
    Lesson {
        title: Text("Broker and leader", "브로커와 리더"),
        part: Part::Leaders,
        invitation: Text("Try it: wait only for the leader (acks=1)", "해 보기: 리더만 기다리기 (acks=1)"),
        experiment: || Command::Try(Experiment::Acks(Name::new("orders"), "1")),
        observation: Text(
            "With acks=1 the shop waited only for broker-1, so {lost} orders that no other broker had were lost in its crash.",
            "acks=1에서는 상점이 broker-1만 기다렸기 때문에, 다른 브로커에 없던 주문 {lost}개가 사라졌습니다.",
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
    let times = times(model).ok_or_else(|| format!("the trace is not a run of the scenario {SCENARIO}"))?;
    let mut plans = Vec::new();
    for (number, lesson) in LESSONS.iter().enumerate() {
        let now = model.index_at(times[number]);
        let job = match (lesson.experiment)() {
            Command::Inject(fault) => fork(model, now, &fault.to_toml(model, now)?.text)?,
            Command::Try(experiment) => match experiment.to_fault() {
                Some(fault) => fork(model, now, &fault.text)?,
                None => experiment.rerun(model)?,
            },
            other => unreachable!("{other:?} is no experiment"),
        };
        plans.push((recording_of(number), job.input.expect("a fork has a plan")));
    }
    Ok(plans)
}

/// Plays up to a lesson, or leaves the lessons if there is no such one.
pub(super) fn begin(view: &mut ViewState, model: &Model, lesson: Option<usize>) {
    let time = lesson.and_then(|lesson| times(model)?.get(lesson).copied());
    (view.lesson, view.pause_at) = (time.and(lesson), None);
    if let Some(time) = time {
        apply::apply(view, model, Command::GoTo(At::Time(time.saturating_sub(LEAD_IN))));
        (view.preset, view.playing, view.pause_at) = (Preset::Topics, true, Some(time));
        (view.is_paced, view.speed) = (false, 1.0);
    }
}

/// Lets the experiment of a lesson, which begins at `start` (ns), play until its result shows.
pub(super) fn pause_after_experiment(view: &mut ViewState, start: u64) {
    view.pause_at = view.lesson.map(|_| start + EXPERIMENT);
}
