//! Explains a run from its record and its story, without any further run.

use figures::text::counted;
use outcome::{FlowHarm, RunRecord, Verdict, ViolationRecord};
use plan::allowances::covers_signature;
use plan::{Flow, Plan, Program, Signature};
use state::story::{Story, Wait};

use super::harm::{Harms, longest_wait, names};
use super::{Explanation, Fix, kafka, sentence};

/// The oracle that finds lost records and messages.
const LOST_WRITE: &str = "lost-write";
/// The functions of conditions that a wait changes.
const FUNCTIONS_OF_WAITS: [&str; 9] =
    ["blocked", "leaderless", "acked", "failed", "lag", "depth", "ready", "unacked", "delivered"];
/// Those of them that a writer's wait changes.
const FUNCTIONS_OF_WRITES: [&str; 4] = ["blocked", "leaderless", "acked", "failed"];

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
    match condition_of(violation) {
        // A condition with a pattern has the name for which it failed.
        Some(condition) => violation.subject.as_deref().unwrap_or(condition),
        None => place_of(violation).unwrap_or_default(),
    }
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
        let may_have_cause = plan.phases.sends_odd_inputs || record.causes.contains_key(&violation.signature);
        let has_only_reason = violation.oracle == Program::SLUG && !may_have_cause;
        if record.verdict == Verdict::Error || has_only_reason || fails_otherwise {
            return None;
        }
        Some(Explanation::of_violation(plan, record, story, violation))
    }

    /// Explains one of the record's violations.
    pub fn of_violation(plan: &Plan, record: &RunRecord, story: &Story, violation: &ViolationRecord) -> Explanation {
        let harms = Harms { plan, record, story };
        let mut explanation = match flow_harm(record, violation) {
            Some(_) => Explanation::of_record(record, violation),
            None => of_oracle(plan, harms, violation),
        };
        explanation.signature.clone_from(&violation.signature);
        explanation.cause.insert_str(0, &story.likely_cause);
        record.causes_of(&violation.signature).take(1).fold(explanation, Explanation::with_cause)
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
    Explanation {
        harm,
        count,
        cause: sentence(&violation.summary),
        observed: violation.summary.clone(),
        ..Explanation::default()
    }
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
    let wait = wait_of(plan, harms.story, violation).map(Explanation::of_wait);
    let harm = match violation.oracle.as_str() {
        LOST_WRITE => harms.loss().or_else(|| harms.missed()),
        "duplicate" | "idempotence" => harms.duplicates(),
        "out-of-order" => harms.disorder(),
        "redelivery" => harms.repeats(),
        "unprocessed" | "never-read" | "skipped" => harms.missed(),
        "unseen" => harms.missed().map(|mut missed| {
            // That the messages are still in their queue says less than a wait does.
            if violation.signature == "unseen/left-in-queue" && wait.is_some() {
                missed.cause.clear();
            }
            with_cause_of(missed, wait)
        }),
        "liveness" if has_halted(violation) => None,
        "liveness" => {
            let loss = if harms.record.records.unreadable > 0 { harms.loss() } else { None };
            // The violation has the state at the end, which says more than the samples of a wait.
            let harm = loss.or(wait).or_else(|| harms.missed());
            harm.map(|harm| Explanation { cause: String::new(), ..harm })
        }
        "never" | "eventually" => of_condition(plan, harms, violation, wait),
        _ => None,
    };
    let has_harm = harm.is_some();
    let mut explanation = harm.unwrap_or_else(|| of_check(harms.record, violation));
    if has_harm && let Some(condition) = condition_of(violation) {
        explanation.harm += &format!(", which violates {} = \"{condition}\"", violation.oracle);
    }
    if has_harm && let Some(anomaly) = known_anomaly(plan, violation) {
        anomaly.clone_into(&mut explanation.cause);
        explanation.observed.clear();
    } else if violation.oracle == LOST_WRITE
        && let Some(cause) = kafka::cause_of_loss(harms, violation)
    {
        explanation.cause = cause;
        explanation.observed.clear();
    }
    if explanation.cause.is_empty() {
        explanation.cause = sentence(&violation.summary);
        explanation.observed.clone_from(&violation.summary);
    }
    if let Some(flaws) = describe_flaws(plan) {
        explanation.cause = format!("{} {flaws}", explanation.cause);
    }
    explanation
}

/// The harm that a condition measures. Another harm of the run may have nothing to do with the condition.
fn of_condition(
    plan: &Plan,
    harms: Harms<'_>,
    violation: &ViolationRecord,
    wait: Option<Explanation>,
) -> Option<Explanation> {
    functions_of(plan, violation).into_iter().find_map(|function| match function {
        "delivered" => harms.loss().or_else(|| harms.missed()).or_else(|| wait.clone()),
        "dead-letters" => harms.missed(),
        "redelivered" => harms.repeats(),
        _ if FUNCTIONS_OF_WAITS.contains(&function) => wait.clone(),
        _ => None,
    })
}

/// The functions in the condition that a violation is about.
fn functions_of(plan: &Plan, violation: &ViolationRecord) -> Vec<&'static str> {
    let conditions = plan.expect.never.iter().chain(plan.expect.eventually.iter().map(|it| &it.that));
    let own = conditions.filter(|condition| condition_of(violation) == Some(&condition.to_string()));
    own.flat_map(|condition| condition.comparisons()).map(|comparison| comparison.function.name).collect()
}

/// No client's wait explains why a broker has exited.
fn has_halted(violation: &ViolationRecord) -> bool {
    Signature(&violation.signature).kind() == "halted"
}

/// The wait that a violation is about: the one that went on at its time, or else the longest of its subject.
pub fn wait_of<'a>(plan: &Plan, story: &'a Story, violation: &ViolationRecord) -> Option<&'a Wait> {
    let subject = subject_of(violation);
    let is_named = |wait: &&Wait| names(subject, &wait.client) || names(subject, &wait.place);
    match violation.oracle.as_str() {
        "liveness" if !has_halted(violation) => longest_wait(story, subject),
        "unseen" => longest_wait(story, subject).filter(is_named),
        "never" | "eventually" => {
            let functions = functions_of(plan, violation);
            functions.iter().find(|function| FUNCTIONS_OF_WAITS.contains(function))?;
            let is_current = |wait: &&Wait| violation.at_ns.is_some_and(|at| (wait.at..=wait.end()).contains(&at));
            let is_of_writes = functions.iter().any(|function| FUNCTIONS_OF_WRITES.contains(function));
            let current = story.all_waits().filter(is_named).filter(is_current);
            let current =
                current.max_by_key(|wait| (names(subject, &wait.client), wait.is_write == is_of_writes, wait.seconds));
            current.or_else(|| longest_wait(story, subject).filter(is_named))
        }
        _ => None,
    }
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
