//! Tests the judging of flows on made-up items.

mod aggregates;
mod applications;
mod causes;
mod fates;
mod journeys;
mod matching;
mod model;
mod order;
mod reference;
mod values;

use plan::{Flow, FlowEnd, FlowKey, Plan, Times};
use scenario::Scenario;
use trace::{DeadLetter, EventId, Name, Partition, RemovalReason, StopReason};

use crate::history::{FaultSpan, Stop};
use crate::verdict::{Circumstances, judge};
use crate::*;

const SECOND: u64 = 1_000_000_000;

fn stamp(second: u64) -> Stamp {
    Stamp { event: EventId(second), at: second * SECOND }
}

/// A record whose offset is its time in seconds. An empty key is no key.
fn record(topic: &str, key: &str, second: u64, progress: Progress) -> Item {
    Item {
        key: (!key.is_empty()).then(|| key.to_owned().into()),
        value: Some(format!(r#"{{"order":{{"id":"{second}"}}}}"#).into()),
        envelope: Envelope::default(),
        location: Location::Record(Partition::new(topic, 0), second as i64),
        stored: stamp(second),
        progress,
    }
}

fn input(key: &str, second: u64, progress: Progress) -> Item {
    record("orders", key, second, progress)
}

/// An input that is committed a second after its arrival.
fn done(key: &str, second: u64) -> Item {
    input(key, second, Progress::Done(stamp(second + 1)))
}

fn output(key: &str, second: u64) -> Item {
    record("invoices", key, second, Progress::Unknown)
}

fn with_value(item: Item, value: &'static str) -> Item {
    Item { value: Some(value.into()), ..item }
}

/// A flow from `orders` to `invoices` by key, in a run of 100 s.
struct Example {
    flow: Flow,
    inputs: End,
    outputs: End,
    run: Circumstances<'static>,
}

fn example(times: Times, inputs: &[Item], outputs: &[Item]) -> Example {
    let text = "schema = 1\nname = 'it'\nintent = 'A flow.'\ncluster = { brokers = 1, controllers = 1 }
        topic = [{ name = 'orders' }, { name = 'invoices' }]
        producer = [{ name = 'shop', topic = 'orders', rate = '1/s', value = '10B' }]
        expect = { flows = [{ from = 'orders', to = 'invoices', by = 'key' }] }";
    let mut flow =
        Scenario::parse("it.toml", text, &Default::default()).unwrap().resolve(1, None).unwrap().expect.flows.remove(0);
    flow.times = times;
    let end = |items: &[Item]| End { items: items.to_vec(), ..End::default() };
    let run = Circumstances { end: 100 * SECOND, services: vec!["billing"], ..Circumstances::default() };
    Example { flow, inputs: end(inputs), outputs: end(outputs), run }
}

impl Example {
    fn result(&self) -> FlowResult {
        judge(&self.flow, &self.inputs, std::slice::from_ref(&self.outputs), &self.run)
    }

    fn anomalies(&self) -> Vec<String> {
        self.result().findings.iter().map(|it| it.signature.split('/').nth(1).unwrap().to_owned()).collect()
    }

    #[track_caller]
    fn assert_holds(&self) {
        let result = self.result();
        assert!(result.success.is_some(), "{:?} {:?}", result.findings, result.vacuity);
    }

    #[track_caller]
    fn assert_only_vacuous(&self, reason: &str) {
        let result = self.result();
        assert_eq!((result.findings, result.success), (vec![], None));
        assert!(result.vacuity.as_ref().is_some_and(|it| it.contains(reason)), "{:?}", result.vacuity);
    }
}

#[test]
fn times_decides_whether_missing_and_repeated_outputs_are_violations() {
    let (inputs, outputs) = ([done("a", 10), done("b", 20)], [output("a", 11), output("a", 15)]);
    assert_eq!(example(Times::AtLeastOnce, &inputs, &outputs).anomalies(), ["missing"]);
    assert_eq!(example(Times::AtMostOnce, &inputs, &outputs).anomalies(), ["duplicate"]);
    assert_eq!(example(Times::ExactlyOnce, &inputs, &outputs).anomalies(), ["missing", "duplicate"]);
}

#[test]
fn a_missing_output_is_caused_by_the_kill_after_its_commit() {
    let mut it = example(Times::AtLeastOnce, &[done("a", 10), done("b", 20)], &[output("a", 11)]);
    let stop = |second| Stop { node: Name::new("billing-0"), reason: StopReason::Crash, stamp: stamp(second) };
    it.run.stops = vec![stop(19), stop(24), stop(40)];
    let finding = it.result().findings.remove(0);
    assert_eq!(finding.signature, "flow/missing/orders/invoices");
    assert_eq!(finding.headline.as_deref(), Some("orders to invoices: 1 of 2 inputs has no output"));
    assert_eq!(
        finding.summary,
        "orders to invoices: 1 of 2 inputs has no output. The first, with key `b`, reached orders/0 offset 20 at \
         20.000 s; billing committed it at 21.000 s, and billing-0 was killed at 24.000 s"
    );
    assert_eq!((finding.event, finding.at), (EventId(24), 24 * SECOND));
    assert_eq!(finding.evidence, [EventId(20), EventId(21)]);
}

#[test]
fn facts_that_were_printed_together_long_after_their_commits_suggest_a_buffer() {
    let summary = |printed: [u64; 2]| {
        let fact = |key, at| Item { location: Location::Fact(Name::new("billing-0")), ..output(key, at) };
        let outputs = [fact("b", printed[0]), fact("c", printed[1])];
        let mut it = example(Times::AtLeastOnce, &[done("a", 10), done("b", 20), done("c", 30)], &outputs);
        it.run.stops = vec![Stop { node: Name::new("billing-0"), reason: StopReason::Crash, stamp: stamp(12) }];
        it.result().findings.remove(0).summary
    };
    assert!(summary([99, 99]).ends_with("let it flush each line"));
    assert!(summary([20, 30]).ends_with("billing-0 was killed at 12.000 s"));
}

#[test]
fn an_input_whose_queue_has_no_subscriber_is_not_blamed_on_a_short_settle() {
    let left = input("a", 10, Progress::Unsubscribed(Name::new("cancelled"), stamp(5)));
    let summary = example(Times::AtLeastOnce, &[left], &[]).result().findings.remove(0).summary;
    assert!(summary.contains("billing is not subscribed") && !summary.contains("settle"), "{summary}");
}

#[test]
fn inputs_that_share_a_key_are_counted_and_the_example_is_the_one_that_no_output_follows() {
    let inputs = [done("a", 10), done("a", 20), done("a", 30)];
    let summary =
        example(Times::AtLeastOnce, &inputs, &[output("a", 11), output("a", 31)]).result().findings.remove(0).summary;
    assert!(summary.contains("3 inputs and 2 outputs with key `a`") && summary.contains("offset 20 "), "{summary}");
    let success = example(Times::ExactlyOnce, &inputs, &[11, 21, 31].map(|at| output("a", at))).result().success;
    let counts = "3 inputs, 3 outputs, compared by the counts of 1 distinct id";
    assert_eq!(success, Some(format!("orders to invoices exactly once ({counts})")));
}

#[test]
fn an_input_that_is_stored_twice_may_have_one_output_or_two() {
    let inputs = [done("a", 10), input("a", 12, Progress::Optional)];
    let outputs = [11, 13, 14].map(|at| output("a", at));
    example(Times::ExactlyOnce, &inputs, &outputs[..1]).assert_holds();
    example(Times::ExactlyOnce, &inputs, &outputs[..2]).assert_holds();
    assert_eq!(example(Times::ExactlyOnce, &inputs, &outputs).anomalies(), ["duplicate"]);
}

#[test]
fn an_input_that_the_service_had_not_reached_is_unfinished_and_not_missing() {
    let anomalies = |last, at| example(Times::AtLeastOnce, &[done("a", 10), last], &[output("a", at)]).anomalies();
    assert_eq!(anomalies(input("a", 20, Progress::Pending), 11), ["unfinished"]);
    assert_eq!(anomalies(input("b", 20, Progress::Done(stamp(99))), 11), ["unfinished"], "committed at the end");
    assert_eq!(anomalies(done("b", 20), 99), ["unfinished"], "committed early, and outputs still come");
    assert_eq!(anomalies(input("b", 20, Progress::Unknown), 99), ["unfinished"]);
    assert_eq!(anomalies(input("b", 20, Progress::Unknown), 11), ["missing"]);
    let skipped = example(Times::AtLeastOnce, &[done("a", 10), done("b", 20)], &[output("b", 99)]);
    assert_eq!(skipped.anomalies(), ["missing"], "a later input has its output");
    let without_commits = [input("a", 10, Progress::Unknown), input("b", 20, Progress::Unknown)];
    let overtaken = example(Times::AtLeastOnce, &without_commits, &[output("b", 99)]);
    assert_eq!(overtaken.anomalies(), ["missing"], "a busy service without known commits has left it behind");
}

#[test]
fn an_unread_record_is_skipped_once_a_later_one_of_its_partition_has_its_output() {
    let beside =
        |other| example(Times::AtLeastOnce, &[input("a", 20, Progress::Unread), other], &[output("b", 99)]).anomalies();
    assert_eq!(beside(input("b", 30, Progress::Unknown)), ["skipped"]);
    assert_eq!(beside(input("b", 10, Progress::Unknown)), ["unfinished"]);
    let location = Location::Record(Partition::new("orders", 1), 30);
    assert_eq!(beside(Item { location, ..input("b", 30, Progress::Unknown) }), ["unfinished"]);
}

#[test]
fn inputs_that_the_broker_removed_have_signatures_of_their_own() {
    let inputs = [
        input("a", 10, Progress::Removed(RemovalReason::Rejected, DeadLetter::AtMostOnce, stamp(11))),
        input("b", 20, Progress::Removed(RemovalReason::Expired, DeadLetter::No, stamp(21))),
        input("c", 30, Progress::Lost),
    ];
    assert_eq!(example(Times::AtLeastOnce, &inputs, &[]).anomalies(), ["dead-lettered", "dropped", "lost"]);
}

#[test]
fn an_output_without_input_is_unexpected_unless_another_flow_has_its_input() {
    let mut it = example(Times::AtLeastOnce, &[done("a", 10)], &[output("a", 11), output("x", 12)]);
    assert_eq!(it.anomalies(), ["unexpected"]);
    it.run.other_inputs.insert("x".into());
    it.assert_holds();
}

#[test]
fn a_write_whose_fact_was_never_printed_is_not_unexpected() {
    let mut it = example(Times::ExactlyOnce, &[done("a", 10)], &[output("a", 11), output("x", 12)]);
    it.flow.from = FlowEnd::Facts("sent".into());
    it.inputs.unreported = None;
    it.assert_holds();
}

#[test]
fn allow_takes_whole_parts_of_a_signature_and_the_count_stays_visible() {
    let it = example(Times::AtLeastOnce, &[done("a", 10), done("b", 20)], &[output("a", 11)]);
    let success = |allow: &str| {
        let run = Circumstances { allow: &[allow.to_owned()], end: it.run.end, ..Circumstances::default() };
        judge(&it.flow, &it.inputs, std::slice::from_ref(&it.outputs), &run).success
    };
    assert!(success("flow/missing").unwrap().contains("1 missing as `allow` permits"));
    assert_eq!((success("flow/miss"), success("flow/missing/refunds")), (None, None));
}

#[test]
fn a_gap_makes_the_flow_vacuous_and_hides_only_the_anomalies_that_it_could_explain() {
    let (inputs, outputs) = ([done("a", 10), done("b", 20)], [output("a", 11), output("x", 12)]);
    let mut it = example(Times::ExactlyOnce, &inputs, &outputs);
    it.inputs.gap = Some("retention".into());
    assert_eq!(it.anomalies(), ["missing"]);
    it.outputs.gap = it.inputs.gap.take();
    assert_eq!(it.anomalies(), ["unexpected"]);
    it.inputs.gap = Some("compaction".into());
    it.assert_only_vacuous("compaction");
}

#[test]
fn a_flow_that_could_not_have_failed_is_vacuous() {
    example(Times::AtLeastOnce, &[], &[output("a", 11)]).assert_only_vacuous("orders has no inputs");
    example(Times::AtMostOnce, &[done("a", 10)], &[]).assert_only_vacuous("invoices has no outputs");
}

#[test]
fn items_without_the_compared_part_are_explained_and_accuse_nobody() {
    let mut it = example(Times::AtLeastOnce, &[done("a", 10)], &[with_value(output("", 11), "paid\n")]);
    it.assert_only_vacuous(
        "1 of 1 output cannot be matched. The first reached invoices/0 offset 11 at 11.000 s, and has no key",
    );
    it.flow.by = FlowKey::Field(vec!["order".into(), "id".into()]);
    it.assert_only_vacuous(r"is not JSON: `paid\n`");
    it.flow.by = FlowKey::Field(vec!["id".into()]);
    it.assert_only_vacuous("has no field `id`");
}

#[test]
fn if_nothing_matches_both_keys_are_shown_with_a_by_that_would_match() {
    let outputs = [with_value(output("invoice-1", 11), r#"{"total":5,"order":{"id":10}}"#)];
    let mut it = example(Times::AtLeastOnce, &[done("a", 10)], &outputs);
    it.assert_only_vacuous("The first input has key `a`, the first output key `invoice-1`. Try by = \"order.id\"");
    it.flow.by = FlowKey::Field(vec!["order".into(), "id".into()]);
    it.assert_holds();
}

#[test]
fn a_fact_is_compared_as_it_is_unless_it_is_a_json_object() {
    let fact = |id| Item { location: Location::Fact(Name::new("billing-0")), ..with_value(output("", 30), id) };
    let outputs = [fact("10"), fact(r#"{"order":{"id":20}}"#)];
    let mut it = example(Times::ExactlyOnce, &[done("a", 10), done("b", 20)], &outputs);
    (it.flow.to, it.flow.by) = (FlowEnd::Facts("charged".into()), FlowKey::Field(vec!["order".into(), "id".into()]));
    it.assert_holds();
}
