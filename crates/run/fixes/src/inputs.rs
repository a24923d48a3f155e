//! Finds the odd inputs that cause a failure, by repeating its run with only some of them.

use outcome::causes::{DifferenceKind, DifferenceRow};
use outcome::inputs::{InputSearch, InputStep, OddInput};
use outcome::{Conclusion, ViolationRecord};
use plan::Plan;
use results::explanation::{Explanation, worst_violation};
use runner::{Job, Report, Worker};
use sim::retries::{Retry, in_force};
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// The number of inputs that may be needed together.
const MAX_INPUTS: usize = 3;
/// The time for which the chaos of a short run outlasts its last odd input. Ordinary inputs go on in settle.
const MARGIN: plan::Duration = plan::Duration::from_secs(1);
/// The longest settle of a short run.
const SHORT_SETTLE: plan::Duration = plan::Duration::from_secs(20);
/// The number of steps that are shown before the first difference, and of each run from there on.
const SHOWN_STEPS: usize = 4;

/// Adds to the record and the explanation of a failed run which of its odd inputs cause its worst violation. Does nothing for a run without any.
pub fn find_inputs(worker: &mut Worker, job: &Job<'_>, report: &mut Report) {
    let sim::Outcome { record, odd_inputs, .. } = &report.outcome;
    let is_odd = |input: &&OddInput| job.plan.phases.odd_only.as_ref().is_none_or(|names| names.contains(&input.name));
    let inputs: Vec<&OddInput> = odd_inputs.iter().filter(is_odd).collect();
    let Some(violation) = worst_violation(record) else { return };
    // A run on an original takes minutes.
    if record.conclusion() != Conclusion::Fail || inputs.is_empty() || job.plan.original.is_selected() {
        return;
    }
    let mut runs = Runs { worker, job, first: report, inputs, count: 0 };
    let search = runs.search(&violation.signature).unwrap_or_default();
    let search = InputSearch { runs: runs.count, ..search };
    let explanation = report.explanation.take().unwrap_or_else(|| Explanation::of_record(record, violation));
    report.explanation = Some(explanation.with_inputs(&search));
    report.outcome.record.odd_inputs = Some(search);
}

/// The length of a further run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Length {
    /// The run ends soon after its last odd input, and so only suggests an input.
    Short,
    Planned,
    /// The services get all the time that they had in the first run, since its failure is reported.
    Full,
}

struct Runs<'a> {
    worker: &'a mut Worker,
    job: &'a Job<'a>,
    /// The result of that job.
    first: &'a Report,
    /// In the order of time.
    inputs: Vec<&'a OddInput>,
    count: usize,
}

impl Runs<'_> {
    /// `None` if the runs have shown nothing.
    fn search(&mut self, signature: &str) -> Option<InputSearch> {
        let (first, count, can_shorten) = (self.first, self.inputs.len(), !has_times_in_chaos(self.job.plan));
        let mut latest = None;
        let mut fails = |odd: &[usize], length| {
            let report = latest.insert(self.run(odd, length)?);
            // A short run may end before the failure has its final form, such as a crash loop.
            let is_new = |it: &ViolationRecord| !it.expected && !first.fails_with(&it.signature);
            let has_early_form = length == Length::Short && report.outcome.record.violations.iter().any(is_new);
            Some(has_early_form || report.fails_with(signature))
        };
        let suggested = if can_shorten { needed_inputs(count, 1, Length::Short, &mut fails) } else { None };
        let needed = suggested.or_else(|| needed_inputs(count, MAX_INPUTS, Length::Planned, &mut fails))?;
        let (failed, undisturbed) = (latest?, self.run(&[], Length::Planned)?);
        if undisturbed.fails_with(signature) {
            return None;
        }
        let violations = failed.outcome.record.violations.iter().filter(|violation| !violation.expected);
        let signatures = violations.map(|violation| violation.signature.clone());
        let first = &self.inputs[needed[0]].name;
        Some(InputSearch {
            inputs: needed.iter().map(|index| OddInput { steps: Vec::new(), ..self.inputs[*index].clone() }).collect(),
            signatures: signatures.filter(|signature| !undisturbed.fails_with(signature)).collect(),
            difference: difference(steps_after(&undisturbed, first), steps_after(&failed, first)),
            runs: 0,
        })
    }

    /// Runs the plan with the odd inputs at these indexes. `None` if the run has no verdict.
    fn run(&mut self, odd: &[usize], length: Length) -> Option<Report> {
        let mut plan = self.job.plan.clone();
        let phases = &mut plan.phases;
        phases.odd_only = Some(odd.iter().map(|index| self.inputs[*index].name.clone()).collect());
        match length {
            Length::Short => {
                let sent = self.inputs[*odd.last()?].at.saturating_sub(phases.chaos_starts().nanos());
                phases.chaos = phases.chaos.min(plan::Duration::from_millis(sent / 1_000_000).plus(MARGIN));
                phases.settle = phases.settle.min(SHORT_SETTLE);
                phases.ends_early = true;
            }
            Length::Planned => {}
            Length::Full => phases.ends_early = false,
        }
        let retries = in_force(&self.first.outcome.retries);
        let is_kept = |retry: &&Retry| length == Length::Full || !matches!(retry, Retry::LongerSettle(_));
        // With the cache, a crash loop would be repeated from the start.
        let is_cached = length == Length::Short || odd.is_empty() || !self.first.fails_at_start();
        let job = Job {
            checkpoints: if is_cached { self.job.checkpoints } else { None },
            repeats_failure: true,
            retries: retries.iter().filter(is_kept).cloned().collect(),
            ..Job::new(&plan, self.job.timeout)
        };
        self.count += 1;
        let report = self.worker.run(&job).ok()?;
        if report.outcome.record.conclusion() > Conclusion::Fail { None } else { Some(report) }
    }
}

/// Whether a shorter chaos could leave out more than inputs.
fn has_times_in_chaos(plan: &Plan) -> bool {
    let phases = &plan.phases;
    let times = [phases.programs_start, phases.inputs_start, phases.inputs_pause, phases.inputs_stop];
    let has_events = !plan.faults.is_empty() || !plan.reseeds.is_empty() || !plan.notes.is_empty() || plan.has_bursts();
    has_events || times.iter().any(Option::is_some)
}

/// The indexes of up to `limit` inputs with which the last call of `fails` has had the failure. All `count` inputs together have it.
///
/// Runs of this `length` find the shortest beginning that fails, whose last input is needed. If that is not enough, the search goes
/// on among those before it. Each input takes at most log2(`count`) + 1 runs, rounded up.
fn needed_inputs(
    count: usize,
    limit: usize,
    length: Length,
    mut fails: impl FnMut(&[usize], Length) -> Option<bool>,
) -> Option<Vec<usize>> {
    let mut needed: Vec<usize> = Vec::new();
    let mut failing = count;
    while failing > 0 && needed.len() < limit {
        let mut passing = 0;
        while failing - passing > 1 {
            let middle = passing.midpoint(failing);
            let odd: Vec<usize> = (0..middle).chain(needed.iter().copied()).collect();
            if fails(&odd, length)? {
                failing = middle;
            } else {
                passing = middle;
            }
        }
        failing -= 1;
        needed.insert(0, failing);
        if fails(&needed, Length::Full)? {
            return Some(needed);
        }
    }
    None
}

fn steps_after<'a>(report: &'a Report, name: &str) -> &'a [InputStep] {
    report.outcome.odd_inputs.iter().find(|input| input.name == name).map_or(&[], |input| &input.steps)
}

/// Aligns the steps around the first difference of two runs, which are the same until one input is sent. Empty without a difference.
fn difference(usual: &[InputStep], odd: &[InputStep]) -> Vec<DifferenceRow> {
    let equal = usual.iter().zip(odd).take_while(|(one, other)| one == other).count();
    // The steps of the next input are left out, unless its arrival is the difference.
    let arrival = usual[..equal].iter().find(|step| step.is_input);
    let rest = |steps: &[InputStep], skipped: usize| -> Vec<(String, String)> {
        let later = steps[equal..].iter().enumerate().take(SHOWN_STEPS);
        let own = later.take_while(|(index, step)| *index < skipped || Some(*step) != arrival);
        own.map(|(_, step)| (step.label.clone(), step.error.clone())).collect()
    };
    let skipped = usize::from(rest(usual, 0).is_empty() && rest(odd, 0).is_empty());
    let (of_usual, of_odd) = (rest(usual, skipped), rest(odd, skipped));
    if of_usual.is_empty() && of_odd.is_empty() {
        return Vec::new();
    }
    let row = |kind, label: &str, remark: &str| DifferenceRow {
        kind,
        label: label.to_owned(),
        remark: remark.to_owned(),
        ..DifferenceRow::default()
    };
    let before = &usual[equal.saturating_sub(SHOWN_STEPS)..equal];
    let mut rows: Vec<_> = before.iter().map(|step| row(DifferenceKind::Equal, &step.label, "")).collect();
    for operation in capture_diff_slices(Algorithm::Myers, &of_usual, &of_odd) {
        let (tag, in_usual, in_odd) = operation.as_tag_tuple();
        if tag == DiffTag::Equal {
            rows.extend(of_odd[in_odd].iter().map(|(label, _)| row(DifferenceKind::Equal, label, "")));
            continue;
        }
        rows.extend(of_usual[in_usual].iter().map(|(label, _)| row(DifferenceKind::Absent, label, "missing")));
        for (label, error) in &of_odd[in_odd] {
            rows.push(row(DifferenceKind::Added, label, if error.is_empty() { "added" } else { error }));
        }
    }
    if let Some(first) = rows.iter_mut().find(|row| row.kind != DifferenceKind::Equal) {
        first.kind = DifferenceKind::Decisive;
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Searches 25 inputs, of which each of these sets is enough for the failure. Also returns the number of runs.
    fn search(sets: &[&[usize]]) -> (Option<Vec<usize>>, usize) {
        let mut runs = 0;
        let needed = needed_inputs(25, MAX_INPUTS, Length::Planned, |odd, _| {
            runs += 1;
            Some(sets.iter().any(|set| set.iter().all(|index| odd.contains(index))))
        });
        (needed, runs)
    }

    #[test]
    fn the_earliest_input_that_fails_alone_is_found_within_the_bound() {
        for index in 0..25 {
            let (needed, runs) = search(&[&[index], &[24]]);
            assert_eq!(needed, Some(vec![index]));
            assert!(runs <= 6, "{runs} runs for {index}");
        }
    }

    #[test]
    fn inputs_that_fail_only_together_are_all_named_up_to_the_limit() {
        assert_eq!(search(&[&[0, 7]]).0, Some(vec![0, 7]));
        assert_eq!(search(&[&[3, 9, 20]]).0, Some(vec![3, 9, 20]));
        let (needed, runs) = search(&[&[3, 9, 12, 20]]);
        assert_eq!(needed, None);
        assert!(runs <= 6 * MAX_INPUTS);
    }

    #[test]
    fn a_failure_that_no_run_repeats_or_a_run_without_a_verdict_names_no_input() {
        assert_eq!(search(&[]).0, None);
        assert_eq!(needed_inputs(25, MAX_INPUTS, Length::Planned, |_, _| None), None);
    }

    fn rows(usual: &str, odd: &str) -> String {
        let step = |label: &str| InputStep { label: label.into(), error: String::new(), is_input: label == "get" };
        let steps = |text: &str| Vec::from_iter(text.split_whitespace().map(step));
        let rows = difference(&steps(usual), &steps(odd));
        Vec::from_iter(rows.iter().map(|row| format!("{}{}", row.kind.symbol(), row.label))).join(" ")
    }

    #[test]
    fn the_first_difference_is_decisive_and_the_steps_of_the_next_input_are_left_out() {
        let usual = "get post ack get post ack";
        assert_eq!(rows(usual, "get ack ack close"), "=get !post =ack +ack +close");
        assert_eq!(rows(usual, "get get post ack"), "=get !post -ack");
        assert_eq!(rows(usual, "get post ack"), "=get =post =ack !get -post -ack");
        assert_eq!(rows(usual, usual), "");
    }
}
