//! Tests `aggregates`.

use trace::{Event, EventKind, Phase};

use super::values::{flow_with, message, row};
use super::*;

const SUM: &str = "aggregates = { v = { sum = 'amount' } }";

/// The inputs have the key `a` and the amounts 10, 7 and 4. The last has this progress.
fn with_outputs(keys: &str, last: Progress, outputs: &[Item]) -> Example {
    let mut example = flow_with(keys, outputs);
    example.inputs.items = vec![
        with_value(done("a", 1), r#"{"amount":10}"#),
        with_value(done("a", 3), r#"{"amount":7}"#),
        with_value(input("a", 5, last), r#"{"amount":4}"#),
    ];
    example
}

fn anomalies(keys: &str, output: Item) -> Vec<String> {
    with_outputs(keys, Progress::Done(stamp(6)), &[output]).anomalies()
}

#[test]
fn a_sum_in_a_row_holds_or_lacks_an_input_or_has_one_twice_or_is_wrong() {
    assert!(anomalies(SUM, row(r#"{"v":21}"#)).is_empty());
    assert_eq!(anomalies(SUM, row(r#"{"v":14}"#)), ["missing"]);
    assert_eq!(anomalies(SUM, row(r#"{"v":28}"#)), ["duplicate"]);
    assert_eq!(anomalies(SUM, row(r#"{"v":20}"#)), ["wrong"]);
}

#[test]
fn a_deviation_names_both_values() {
    let result = with_outputs(SUM, Progress::Done(stamp(6)), &[row(r#"{"v":28}"#)]).result();
    let expected = "orders to invoices: 1 of 3 inputs is counted twice. For key `a`, `v` is `28`, but the sum of `amount` over 3 inputs gives `21`";
    assert_eq!(result.findings[0].summary, expected);
    assert_eq!(result.findings[0].headline.as_deref(), Some("orders to invoices: 1 of 3 inputs is counted twice"));
}

#[test]
fn a_count_and_a_factor_start_at_the_initial_row_and_add_up_several_rows() {
    for (keys, last) in [("{ count = -2 }", r#"{"v":44}"#), ("{ sum = 'amount', factor = -0.1 }", r#"{"v":47.9}"#)] {
        let rows = [row(r#"{"v":50}"#), row(last)];
        let mut example = with_outputs(&format!("aggregates = {{ v = {keys} }}"), Progress::Done(stamp(6)), &rows);
        example.outputs.initial = vec![row(r#"{"v":100}"#)];
        example.assert_holds();
    }
}

#[test]
fn a_sum_begins_at_the_initial_value_of_all_ids_or_of_its_own() {
    let with_initial = |initial: &str| {
        anomalies(&format!("aggregates = {{ v = {{ sum = 'amount', initial = {initial} }} }}"), row(r#"{"v":121}"#))
    };
    assert!(with_initial("100").is_empty());
    assert!(with_initial("{ b = 5, a = 100 }").is_empty());
    assert_eq!(with_initial("{ b = 100 }"), ["wrong"]);
}

#[test]
fn an_optional_input_may_count_and_an_unfinished_one_is_not_lost() {
    for value in [r#"{"v":17}"#, r#"{"v":21}"#] {
        with_outputs(SUM, Progress::Optional, &[row(value)]).assert_holds();
    }
    assert_eq!(with_outputs(SUM, Progress::Pending, &[row(r#"{"v":17}"#)]).anomalies(), ["unfinished"]);
    with_outputs(SUM, Progress::Pending, &[row(r#"{"v":21}"#)]).assert_holds();
}

#[test]
fn of_running_totals_only_the_last_counts_and_a_lower_one_is_wrong_and_not_lost() {
    let totals = |last| [message(r#"{"v":10}"#), with_value(output("a", 12), last)];
    with_outputs(SUM, Progress::Done(stamp(6)), &totals(r#"{"v":21}"#)).assert_holds();
    assert_eq!(with_outputs(SUM, Progress::Done(stamp(6)), &totals(r#"{"v":11}"#)).anomalies(), ["wrong"]);
}

#[test]
fn a_last_value_must_be_that_of_the_latest_finished_input_or_of_a_later_one() {
    let last = "aggregates = { v = { last = 'amount' } }";
    assert!(anomalies(last, row(r#"{"v":4}"#)).is_empty());
    assert_eq!(anomalies(last, row(r#"{"v":7}"#)), ["wrong"]);
    assert_eq!(with_outputs(last, Progress::Pending, &[row(r#"{"v":7}"#)]).anomalies(), ["unfinished"]);
}

#[test]
fn a_key_without_any_row_has_lost_all_its_inputs() {
    let result = with_outputs(SUM, Progress::Done(stamp(6)), &[]).result();
    assert_eq!(result.record.unwrap().lost, 3);
}

/// The anomalies of a sum over three rows with the amounts 10, 7 and 4. An earlier flow requires the status that the last one lacks.
fn anomalies_with_cancelled_row(keys: &str, total: u32) -> Vec<String> {
    let text = format!(
        "schema = 1\nname = 'it'\nintent = 'A flow.'\ncluster = {{ system = 'rabbitmq', brokers = 1 }}
        queue = [{{ name = 'orders' }}]
        server = [{{ name = 'db', preset = 'postgres', queries = {{ rows = 'select 1', total = 'select 2' }} }}]
        producer = [{{ name = 'shop', queue = 'orders', rate = '1/s' }}]
        consumer = [{{ name = 'billing', queues = ['orders'], command = ['true'] }}]
        expect.flows = [
            {{ from = 'orders', to = 'fact(rows)', by = 'id', values = {{ status = 'paid' }} }},
            {{ from = 'fact(rows)', to = 'fact(total)', {SUM}{keys} }},
        ]"
    );
    let plan = Scenario::parse("it.toml", &text, &Default::default()).unwrap().resolve(1, None).unwrap();
    let (mut history, Stamp { event: id, at }, db) = (History::default(), stamp(100), Name::new("db"));
    let kind = EventKind::PhaseBegan { phase: Phase::Verify };
    history.observe(&Event { id, at, node: Name::new("harness"), cause: EventId::ROOT, kind });
    history.queries.extend([(Name::new("rows"), db), (Name::new("total"), db)]);
    let rows = [
        r#"{"id":"o-1","amount":10,"status":"paid"}"#,
        r#"{"id":"o-2","amount":7,"status":"paid"}"#,
        r#"{"id":"o-3","amount":4,"status":"cancelled"}"#,
    ];
    let fact = |what: &str, row: &str, second| {
        let Stamp { event, at } = stamp(second);
        Fact { what: Name::new(what), id: row.to_owned(), node: db, at, event }
    };
    let mut facts = Vec::from_iter(rows.iter().zip(101..).map(|(row, second)| fact("rows", row, second)));
    facts.push(fact("total", &format!(r#"{{"v":{total}}}"#), 110));
    let orders = || rows.iter().zip(1..).map(|(row, index)| with_value(done("a", 10 * index), row)).collect();
    let run = FinishedRun {
        plan: &plan,
        history: &history,
        contents: &Contents::default(),
        facts: &facts,
        messages: &|_, _, _| End { items: orders(), ..End::default() },
        all_messages: Vec::new(),
        backlog: None,
        steps: &steps::Log::default(),
        services_keep_running: false,
    };
    let results = check(&run, None);
    assert_eq!((results[0].findings.len(), &results[1].vacuity), (1, &None));
    results[1].findings.iter().map(|finding| plan::Signature(&finding.signature).kind().to_owned()).collect()
}

#[test]
fn a_sum_may_include_or_omit_a_cancelled_row_but_no_other() {
    assert!(anomalies_with_cancelled_row("", 21).is_empty());
    assert!(anomalies_with_cancelled_row("", 17).is_empty());
    assert_eq!(anomalies_with_cancelled_row("", 14), ["wrong"]);
    assert_eq!(anomalies_with_cancelled_row("", 25), ["wrong"]);
}

#[test]
fn where_decides_whether_a_sum_includes_a_cancelled_row() {
    for (states, right, wrong) in [("'paid'", 17, 21), ("['paid', 'cancelled']", 21, 17)] {
        let keys = format!(", where = {{ status = {states} }}");
        assert!(anomalies_with_cancelled_row(&keys, right).is_empty());
        assert_eq!(anomalies_with_cancelled_row(&keys, wrong), ["wrong"]);
    }
}
