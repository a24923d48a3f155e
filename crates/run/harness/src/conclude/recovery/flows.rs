//! Checks that fresh input has passed through a flow after the last fault, and that no output came later than `within`.

use flows::{FlowResult, Passage, Timeline};
use judge::Finding;
use plan::Flow;

use super::{Extension, FinalContext, Problem, SECOND, finding, is_allowed, seconds};

/// Adds the flow's problems and its longest delay to `result`. Returns the extensions with which the result could be another.
pub fn judge(context: &FinalContext<'_>, flow: &Flow, result: &mut FlowResult) -> Vec<Extension> {
    let (timeline, Some(record)) = (&result.timeline, &mut result.record) else { return Vec::new() };
    record.longest_delay_ms = timeline.passages.iter().filter_map(Passage::delay).max().map(|ns| ns / 1_000_000);
    // Another violation of the flow is no reason to leave this check out, since that one may be accepted.
    let unrecovered = match context.period.has_faults {
        _ if result.vacuity.is_some() || !context.plan.has_application() => None,
        true => check_fresh_input(context, flow, timeline),
        false => check_arrivals(context, flow, timeline),
    };
    let extension = match unrecovered {
        // Further inputs would only add to those that wait.
        _ if may_still_finish(context, flow, timeline) => Some(Extension::SecondHalf),
        Some(_) if context.plan.phases.inputs_stop.is_none() => Some(Extension::BothHalves),
        _ => None,
    };
    let has_long_limit = extension == Some(Extension::SecondHalf) && flow.within > Some(context.plan.max_extension());
    let wait = ((timeline.has_stored || has_long_limit) && context.plan.has_programs()).then_some(Extension::Wait);
    for problem in [unrecovered, check_delays(context, flow, timeline)].into_iter().flatten() {
        match problem {
            Problem::Violation(finding) => {
                result.add_violation(Finding {
                    subject: trace::Subject::Flow(trace::Name::new(&flow.name())),
                    ..finding
                });
            }
            Problem::Vacuity(reason) => result.add_vacuity(reason),
        }
    }
    extension.into_iter().chain(wait).collect()
}

/// The signature of an anomaly, unless the plan allows it.
fn forbidden(context: &FinalContext<'_>, flow: &Flow, anomaly: &str) -> Option<String> {
    Some(format!("{}/{anomaly}/{}", Flow::SLUG, flow.signature_suffix())).filter(|it| !is_allowed(context.plan, it))
}

/// Whether an input without output may only be waiting, as for a periodic job. An input from before settle that later ones have
/// overtaken is lost, unless `within` gives it more time.
fn may_still_finish(context: &FinalContext<'_>, flow: &Flow, timeline: &Timeline) -> bool {
    let is_waiting = |arrival: u64| {
        arrival >= context.plan.phases.settle_starts().nanos()
            || !timeline.passages.iter().any(|it| it.has_output && it.input.is_some_and(|input| input.at > arrival))
            || flow.within.is_some_and(|within| arrival.saturating_add(within.nanos()) > context.end.at)
    };
    timeline.has_unfinished || timeline.last_missing.is_some_and(is_waiting)
}

/// Even without a fault, a flow is not judged by its first inputs if its producer has sent later ones in vain.
fn check_arrivals(context: &FinalContext<'_>, flow: &Flow, timeline: &Timeline) -> Option<Problem> {
    let settle = context.plan.phases.settle_starts().nanos();
    let (sent, last) = (timeline.last_sent?, timeline.passages.iter().filter_map(|it| it.input).max()?);
    // A `where` may exclude all the later inputs.
    let signature = forbidden(context, flow, "idle").filter(|_| flow.filters.is_empty())?;
    (last.at < settle && sent > settle + SECOND).then(|| {
        Problem::Vacuity(format!(
            "no input has reached {} since {last}, although its producer kept sending until {}. It may have been deleted or \
             unbound; if that is intended, add \"{signature}\" to `allow`",
            flow.from,
            seconds(sent)
        ))
    })
}

fn check_fresh_input(context: &FinalContext<'_>, flow: &Flow, timeline: &Timeline) -> Option<Problem> {
    let healed = context.period.healed;
    // An input without a time counts by that of its output.
    let times = timeline.passages.iter().filter_map(|it| Some((it.input.or(it.output)?, it.has_output)));
    let fresh: Vec<_> = times.clone().filter(|(stamp, _)| stamp.at >= healed).collect();
    if fresh.iter().any(|(_, has_output)| *has_output) {
        return None;
    }
    let (healing, rest) = (seconds(healed), seconds(context.end.at.saturating_sub(healed)));
    if let Some((first, _)) = fresh.first() {
        let headline =
            format!("{}: no input that arrived after the healing at {healing} has an output {rest} later", flow.name());
        let mut problem = context.not_recovered(Flow::SLUG, forbidden(context, flow, "stalled")?, headline, *first);
        if let Problem::Violation(finding) = &mut problem {
            finding.add_detail(&format!("The first of {} arrived at {first}", fresh.len()));
        }
        return Some(problem);
    }
    let signature = forbidden(context, flow, "idle")?;
    Some(Problem::Vacuity(match times.map(|(stamp, _)| stamp).max() {
        Some(last) => format!(
            "no new input arrived in the {rest} after the healing at {healing}, so nothing shows that the flow has recovered. \
             The last arrived at {last}. Its source may be stuck; if the input is finite, add \"{signature}\" to `allow`"
        ),
        None => format!(
            "rows do not show when they were written, so nothing shows that the flow has recovered. Add a flow that leads to {}, \
             or add \"{signature}\" to `allow`",
            flow.from
        ),
    }))
}

fn check_delays(context: &FinalContext<'_>, flow: &Flow, timeline: &Timeline) -> Option<Problem> {
    let (within, signature) = (flow.within?, forbidden(context, flow, "late")?);
    let passed = timeline.passages.iter().filter(|it| it.is_required && it.has_output);
    let late = passed.clone().filter(|it| it.delay() > Some(within.nanos()));
    let Some(slowest) = late.clone().max_by_key(|it| it.delay()) else {
        let reason = "`within` cannot be checked, since rows do not show when they were written. \
                      Set it on a flow between topics, queues, requests or printed facts";
        return passed.clone().any(|it| it.delay().is_none()).then(|| Problem::Vacuity(reason.into()));
    };
    let (input, output) = (slowest.input?, slowest.output?);
    let headline =
        format!("{}: {} of {} inputs had no output within {within}", flow.name(), late.count(), passed.count());
    let detail = format!("The slowest arrived at {input}, and got its output at {output}");
    let violation = finding(Flow::SLUG, signature, headline, output).with_detail(&detail);
    Some(Problem::Violation(Finding { evidence: vec![input.event], ..violation }))
}
