//! The harms that the test adds to a passing plan, and the signatures that name them.

use harness::phases::sabotage;
use outcome::Verdict;
use plan::{Consumer, Duration, FailurePolicy, Failures, Plan, Reaction, System};
use sim::Outcome;

/// A defect of a service or a broker. Each begins near the end of chaos, so that the plan's faults keep their effects.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Harm {
    /// The consumers retry a record for ever.
    StuckConsumer,
    /// The consumers never finish a record, and report no failure.
    HungConsumer,
    /// The consumers exit on a record, and get it again after each restart.
    CrashLoop,
    /// The brokers acknowledge some records without storing them.
    DroppedRecord,
    /// The producers keep running, and send nothing.
    SilentProducer,
}

impl Harm {
    pub const ALL: [Harm; 5] =
        [Harm::StuckConsumer, Harm::HungConsumer, Harm::CrashLoop, Harm::DroppedRecord, Harm::SilentProducer];

    /// A copy of the plan with this harm.
    pub fn add_to(self, plan: &Plan) -> Plan {
        let mut plan = plan.clone();
        match self {
            Harm::StuckConsumer => make_consumers_fail(&mut plan, Reaction::Retry),
            Harm::CrashLoop => make_consumers_fail(&mut plan, Reaction::Crash),
            Harm::HungConsumer => plan.buggify.push(sabotage::HANG_CONSUMERS.into()),
            Harm::DroppedRecord => plan.buggify.push(sabotage::DROP_RECORDS.into()),
            Harm::SilentProducer => plan.buggify.push(sabotage::SILENCE_PRODUCERS.into()),
        }
        // consumer.c implements the harms of a consumer itself.
        for program in plan.programs_mut() {
            program.env.insert("HARM".into(), format!("{self:?}"));
        }
        plan
    }

    /// The beginnings of the signatures that name the harm in this plan.
    fn signatures(self, plan: &Plan) -> &'static [&'static str] {
        let unfinished: &[&str] = match plan.system() {
            System::Kafka => &["liveness/lag", "unseen/unfinished"],
            System::RabbitMq | System::ActiveMq => &["unseen/unfinished", "unseen/left-in-queue"],
        };
        // The failures of a program are in no event.
        let is_program = plan.has_programs();
        match self {
            Harm::HungConsumer => unfinished,
            Harm::StuckConsumer if is_program => unfinished,
            Harm::StuckConsumer => &["liveness/poison-record"],
            Harm::CrashLoop if is_program => &["program/crash-loop"],
            Harm::CrashLoop => &["liveness/crash-loop"],
            Harm::DroppedRecord => &["lost-write"],
            Harm::SilentProducer => &["liveness/stands-still"],
        }
    }

    /// Checks that the run of a plan with this harm fails and names the harm. The error describes the result.
    pub fn check(self, plan: &Plan, outcome: &Outcome) -> Result<(), String> {
        let (record, names) = (&outcome.record, self.signatures(plan));
        let found: Vec<&str> = record.violations.iter().filter(|it| !it.expected).map(|it| &*it.signature).collect();
        if record.verdict == Verdict::Fail && found.iter().any(|it| names.iter().any(|name| it.starts_with(name))) {
            return Ok(());
        }
        Err(format!("{self:?} needs one of {names:?}, and the run has {found:?}: {}", record.reason))
    }
}

/// Makes every built-in consumer fail on the records that the slowest producer sends from about the end of chaos.
fn make_consumers_fail(plan: &mut Plan, on_failure: Reaction) {
    let interval = plan.producers.iter().map(|it| it.rate.interval().nanos()).max().expect("the plan has a producer");
    let fails =
        Failures::Messages((plan.phases.chaos.nanos() / interval..plan.phases.end().nanos() / interval).collect());
    for consumer in plan.consumers.iter_mut().filter(|it| it.program.is_none()) {
        if on_failure == Reaction::Crash {
            consumer.restart = Some(Consumer::RESTART);
        }
        let crashes_at_once = consumer.subscriber.is_some() && on_failure == Reaction::Crash;
        let backoff = if crashes_at_once { Duration::ZERO } else { Duration::from_millis(500) };
        consumer.failures =
            FailurePolicy { fails: fails.clone(), on_failure: on_failure.clone(), backoff, ..FailurePolicy::default() };
    }
}
