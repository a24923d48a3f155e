//! Explains a run from its record and its story, without any further run.

use figures::text::counted;
use outcome::{FlowHarm, RunRecord, Verdict, ViolationRecord};
use plan::allowances::covers_signature;
use plan::{Flow, Plan, Program, Signature};
use state::story::Story;

use super::harm::Harms;
use super::{Explanation, Fix, kafka, sentence};

/// The oracle that finds lost records and messages.
const LOST_WRITE: &str = "lost-write";

/// The violation that a result leads with: an unexpected one before an expected one, and one in the user's terms before the broken
/// invariant that led to it.
pub fn worst_violation(record: &RunRecord) -> Option<&ViolationRecord> {
    let rank = |violation: &&ViolationRecord| {
        let is_for_user =
            if record.flows.is_empty() { violation.oracle == LOST_WRITE } else { violation.oracle == Flow::SLUG };
        (violation.expected, violation.is_internal(), !is_for_user)
    };
    record.violations.iter().min_by_key(rank)
}

/// The topic or queue that a violation is about, if it names one.
pub fn place_of(violation: &ViolationRecord) -> Option<&str> {
    let partition = violation.partition.as_deref()?;
    Some(partition.rsplit_once('/').map_or(partition, |(topic, _)| topic))
}

/// The text that names the client, the topic or the queue of a violation: its condition, or else its place.
pub fn subject_of(violation: &ViolationRecord) -> &str {
    condition_of(violation).or(place_of(violation)).unwrap_or_default()
}

/// The condition of `never` or `eventually`, as the scenario has it.
fn condition_of(violation: &ViolationRecord) -> Option<&str> {
    match violation.signature.split_once('/')? {
        ("never" | "eventually", condition) => Some(condition),
        _ => None,
    }
}

impl Explanation {
    /// Explains the [`worst_violation`], or else the worst harm of a run that passes. `None` if the run has no harm, or if its reason
    /// says more, as for a program that does not start.
    pub fn of_run(plan: &Plan, record: &RunRecord, story: &Story) -> Option<Explanation> {
        let harms = Harms { plan, record, story };
        let Some(violation) = worst_violation(record) else {
            return if record.verdict == Verdict::Pass && record.flows.is_empty() { harms.worst() } else { None };
        };
        let fails_otherwise = violation.expected && record.verdict != Verdict::Pass;
        let has_only_reason = violation.oracle == Program::SLUG && !record.causes.contains_key(&violation.signature);
        if record.verdict == Verdict::Error || has_only_reason || fails_otherwise {
            return None;
        }
        let mut explanation = match flow_harm(record, violation) {
            Some(_) => Explanation::of_record(record, violation),
            None => of_oracle(plan, harms, violation),
        };
        explanation.signature.clone_from(&violation.signature);
        explanation.cause.insert_str(0, &story.likely_cause);
        Some(record.causes_of(&violation.signature).take(1).fold(explanation, Explanation::with_cause))
    }

    /// Explains one violation as far as the record does without the story. It has no steps.
    pub fn of_record(record: &RunRecord, violation: &ViolationRecord) -> Explanation {
        let signature = violation.signature.clone();
        let Some((flow, harm)) = flow_harm(record, violation) else {
            return Explanation { signature, ..of_check(record, violation) };
        };
        Explanation {
            signature,
            harm: format!("{} in the flow {flow}", harm.headline),
            count: Some(harm.count),
            total: Some(harm.total),
            cause: sentence(&harm.detail),
            fix: harm.advice.as_deref().map(|advice| Fix { text: sentence(advice), ..Fix::default() }),
            ..Explanation::default()
        }
    }
}

fn flow_harm<'a>(record: &'a RunRecord, violation: &ViolationRecord) -> Option<(&'a str, &'a FlowHarm)> {
    record.flows.iter().find_map(|flow| Some((flow.flow.as_str(), flow.harms.get(&violation.signature)?)))
}

/// A failed check without a harm that can be counted. Its summary is then the cause.
fn of_check(record: &RunRecord, violation: &ViolationRecord) -> Explanation {
    let count =
        record.oracles.iter().find(|it| it.oracle == violation.oracle).map(|it| it.violations).filter(|it| *it > 0);
    let times =
        count.filter(|count| *count > 1).map(|count| format!(" {}", counted(count, "time"))).unwrap_or_default();
    let signature = Signature(&violation.signature);
    let harm = match condition_of(violation) {
        Some(condition) => format!("The run violates {} = \"{condition}\"", violation.oracle),
        None if violation.oracle == Program::SLUG && !signature.subject().is_empty() => {
            format!("The service {} {}", signature.subject(), harm_of_program(signature.kind()))
        }
        None => format!("The check `{}` failed{times}", violation.oracle),
    };
    Explanation { harm, count, cause: sentence(&violation.summary), ..Explanation::default() }
}

/// The rest of a sentence that begins with a service, for the kind in the signature of its violation.
fn harm_of_program(kind: &str) -> String {
    match kind {
        "crash-loop" => "crashes again after each restart".to_owned(),
        "error-loop" => "repeats one error without a pause".to_owned(),
        "request-loop" => "repeats a failing request without a pause".to_owned(),
        "protocol-error" => "breaks the broker's protocol".to_owned(),
        "grows" => "keeps more and more connections or threads".to_owned(),
        kind => format!("has failed ({kind})"),
    }
}

fn of_oracle(plan: &Plan, harms: Harms<'_>, violation: &ViolationRecord) -> Explanation {
    let wait = || harms.wait(subject_of(violation));
    let harm = match violation.oracle.as_str() {
        LOST_WRITE => harms.loss().or_else(|| harms.missed()),
        "duplicate" | "idempotence" => harms.duplicates(),
        "out-of-order" => harms.disorder(),
        "redelivery" => harms.repeats(),
        "unprocessed" | "never-read" | "skipped" => harms.missed(),
        "unseen" => harms.missed().map(|mut missed| {
            let wait = wait();
            // That the messages are still in their queue says less than a wait does.
            if violation.signature == "unseen/left-in-queue" && harms.wait_of(subject_of(violation)).is_some() {
                missed.cause.clear();
            }
            with_cause_of(missed, wait)
        }),
        // No client's wait explains why a broker has exited.
        "liveness" if Signature(&violation.signature).kind() == "halted" => None,
        "liveness" => wait().or_else(|| harms.missed().map(|missed| Explanation { cause: String::new(), ..missed })),
        "never" | "eventually" => condition_of(violation).and_then(|text| of_condition(plan, harms, text)),
        _ => None,
    };
    let has_harm = harm.is_some();
    let mut explanation = harm.unwrap_or_else(|| of_check(harms.record, violation));
    if has_harm && let Some(condition) = condition_of(violation) {
        explanation.harm += &format!(", which violates {} = \"{condition}\"", violation.oracle);
    }
    if has_harm && let Some(anomaly) = known_anomaly(plan, violation) {
        anomaly.clone_into(&mut explanation.cause);
    } else if violation.oracle == LOST_WRITE
        && let Some(cause) = kafka::cause_of_loss(harms, violation)
    {
        explanation.cause = cause;
    }
    if explanation.cause.is_empty() {
        explanation.cause = sentence(&violation.summary);
    }
    if let Some(flaws) = describe_flaws(plan) {
        explanation.cause = format!("{} {flaws}", explanation.cause);
    }
    explanation
}

/// The harm that a condition measures. Another harm of the run may have nothing to do with the condition.
fn of_condition(plan: &Plan, harms: Harms<'_>, text: &str) -> Option<Explanation> {
    let mut conditions = plan.expect.never.iter().chain(plan.expect.eventually.iter().map(|it| &it.that));
    let condition = conditions.find(|condition| condition.to_string() == text)?;
    condition.comparisons().into_iter().find_map(|comparison| match comparison.function.name {
        "blocked" | "leaderless" | "lag" | "depth" | "ready" | "unacked" | "acked" | "failed" => harms.wait_of(text),
        "delivered" => harms.loss().or_else(|| harms.missed()).or_else(|| harms.wait_of(text)),
        "dead-letters" => harms.missed(),
        "redelivered" => harms.repeats(),
        _ => None,
    })
}

fn with_cause_of(explanation: Explanation, wait: Option<Explanation>) -> Explanation {
    match wait {
        Some(wait) if explanation.cause.is_empty() => {
            Explanation { cause: format!("{}: {}", wait.harm, wait.cause), ..explanation }
        }
        _ => explanation,
    }
}

/// The description of the rare behaviour of the real broker that a signature names, if it names one.
fn known_anomaly(plan: &Plan, violation: &ViolationRecord) -> Option<&'static str> {
    let signature = &violation.signature;
    // The other oracles of losses and of readers have a cause in the fates of their records.
    let is_named_by_beginning = |slug: &str| {
        ["duplicate/", "liveness/"].iter().any(|oracle| slug.starts_with(oracle)) && covers_signature(slug, signature)
    };
    let is_named_by_end = |slug: &str| signature.rsplit('/').next() == Some(slug);
    let mut rules = plan.system().allowance_rules().iter();
    let rule = rules.find(|rule| {
        if rule.effects.is_empty() { is_named_by_beginning(rule.slug) } else { is_named_by_end(rule.slug) }
    })?;
    Some(rule.meaning)
}

/// Names the historical bugs that the scenario has switched on.
fn describe_flaws(plan: &Plan) -> Option<String> {
    match plan.machines().flaws.as_slice() {
        [] => None,
        [only] => Some(format!("The flaw {only} is switched on.")),
        several => Some(format!("The flaws {} are switched on.", several.join(", "))),
    }
}
