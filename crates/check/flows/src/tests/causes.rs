//! Tests the causes that a violation gives for inputs without an output.

use super::*;

#[test]
fn missing_inputs_are_grouped_and_a_fault_after_later_successes_explains_none() {
    let request =
        |id, second| Item { location: Location::Request(Name::new("web-0")), ..input(id, second, Progress::Unknown) };
    let inputs = [request("a", 1), request("b", 5), request("c", 20), request("d", 21)];
    let kill = Name::new("kill-1");
    let mut example = example(Times::AtLeastOnce, &inputs, &[output("b", 6)]);
    example.run.faults = vec![FaultSpan {
        id: kill,
        kind: kill,
        target: trace::FaultTarget::node(kill),
        began: stamp(22),
        ended: Some(23 * SECOND),
    }]
    .leak();
    let summary = &example.result().findings[0].summary;
    let groups = "1 from 1.000 s (away from any fault), 2 from 20.000 s (near kill-1). The first of the largest group, with key `c`";
    assert!(summary.contains(groups), "{summary}");
}

#[test]
fn a_skip_is_blamed_on_a_missing_offset_only_if_the_group_had_none() {
    let summary = |at| {
        let mut inputs = [done("a", at), input("b", 10, Progress::Skipped(stamp(21)))];
        inputs.sort_by_key(|input| input.stored);
        example(Times::AtLeastOnce, &inputs, &[output("a", 20)]).result().findings.remove(0).summary
    };
    assert!(
        summary(20).contains("A group without a committed offset") && summary(1).contains("had a committed offset")
    );
}
