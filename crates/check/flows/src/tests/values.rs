//! Tests `values` and `where_output`.

use super::*;

/// A flow by key with these further keys, in which the input `a` has an amount of 10.
pub(super) fn flow_with(keys: &str, outputs: &[Item]) -> Example {
    let text = format!(
        "schema = 1\nname = 'it'\nintent = 'A flow.'\ncluster = {{ brokers = 1, controllers = 1 }}
        topic = [{{ name = 'orders' }}, {{ name = 'invoices' }}]
        producer = [{{ name = 'shop', topic = 'orders', rate = '1/s', value = '10B' }}]
        expect = {{ flows = [{{ from = 'orders', to = 'invoices', by = 'key', {keys} }}] }}"
    );
    let plan = Scenario::parse("it.toml", &text, &Default::default()).unwrap().resolve(1, None).unwrap();
    let written = Scenario::parse("plan.toml", &plan.to_toml(), &Default::default()).unwrap().resolve(1, None).unwrap();
    assert_eq!(written.expect.flows, plan.expect.flows, "a plan keeps the keys");
    let inputs = [with_value(done("a", 10), r#"{"id":"o-1","amount":10}"#)];
    Example { flow: plan.expect.flows[0].clone(), ..example(Times::AtLeastOnce, &inputs, outputs) }
}

pub(super) fn message(value: &'static str) -> Item {
    with_value(output("a", 11), value)
}

pub(super) fn row(value: &'static str) -> Item {
    Item { location: Location::Row { server: Name::new("db"), has_origin: false }, ..message(value) }
}

#[test]
fn an_output_passes_each_kind_of_value_only_with_the_right_content() {
    for (test, right, wrong) in [
        ("'paid'", r#"{"v":"paid"}"#, r#"{"v":"new"}"#),
        ("{ min = 5 }", r#"{"v":5}"#, r#"{"v":4}"#),
        ("{ copy = 'amount' }", r#"{"v":"10.00"}"#, r#"{"v":20}"#),
        ("{ contains = 'id' }", r#"{"v":"for o-1"}"#, r#"{"v":"for o-17"}"#),
        ("{ present = true }", r#"{"v":0}"#, r#"{"v":null}"#),
        ("{ change = -2.5 }", r#"{"v":-2.5}"#, r#"{"v":-5}"#),
    ] {
        let keys = format!("values = {{ v = {test} }}");
        flow_with(&keys, &[message(right)]).assert_holds();
        assert_eq!(flow_with(&keys, &[message(wrong)]).anomalies(), ["wrong"], "{test}");
        assert_eq!(flow_with(&keys, &[message(right), message(wrong)]).anomalies(), ["wrong"], "{test}");
    }
}

#[test]
fn a_doubled_amount_is_wrong_and_the_result_has_both_values() {
    let result = flow_with("values = { paid = { copy = 'amount' } }", &[row(r#"{"paid":20}"#)]).result();
    assert!(result.findings[0].summary.ends_with("its row has paid `20` instead of `10`"), "{:?}", result.findings);
    let record = result.record.unwrap();
    assert_eq!((record.wrong, record.without_output, record.differing_fields), (1, 0, ["paid".to_owned()].into()));
}

#[test]
fn a_row_without_its_final_state_is_stuck_and_gets_more_time() {
    let result = flow_with("values = { status = 'paid' }", &[row(r#"{"status":"new"}"#)]).result();
    assert_eq!(result.findings[0].signature, "flow/stuck/orders/invoices");
    assert!(result.timeline.has_stored);
}

#[test]
fn a_row_of_init_counts_only_if_it_has_changed_by_its_amount() {
    let anomalies = |last| {
        let mut it = flow_with("values = { balance = { change = -10 } }", &[row(last)]);
        it.outputs.initial = vec![row(r#"{"balance":100}"#)];
        it.anomalies().concat()
    };
    let rows = [r#"{"balance":90}"#, r#"{"balance":100}"#, r#"{"balance":80}"#];
    assert_eq!(rows.map(anomalies), ["", "missing", "wrong"]);
}

#[test]
fn an_output_of_another_kind_neither_counts_nor_is_wrong() {
    let (keys, created) = ("where_output = { type = 'billed' }", message(r#"{"type":"created"}"#));
    flow_with(keys, &[created.clone(), message(r#"{"type":"billed"}"#)]).assert_holds();
    let result = flow_with(keys, &[created]).result();
    assert_eq!(result.name, "orders to invoices (billed)");
    assert_eq!(result.findings[0].signature, "flow/missing/orders/invoices");
}

#[test]
fn an_output_whose_kind_cannot_be_read_leaves_the_flow_unchecked() {
    let outputs = [message(r#"{"type":"billed"}"#), message("billed again")];
    let result = flow_with("where_output = { type = 'billed' }", &outputs).result();
    assert!(result.success.is_none() && result.findings.is_empty());
    assert!(result.vacuity.as_ref().unwrap().starts_with("1 of 2 outputs cannot be matched"), "{:?}", result.vacuity);
}

#[test]
fn values_do_not_permit_a_flow_that_has_its_own_source_as_an_alternative() {
    let error = |keys: &str| {
        let text = format!(
            "schema = 1\nname = 'it'\nintent = 'A flow.'\ncluster = {{ brokers = 1, controllers = 1 }}
            topic = [{{ name = 'orders' }}, {{ name = 'invoices' }}]
            producer = [{{ name = 'shop', topic = 'orders', rate = '1/s', value = '10B' }}]
            expect = {{ flows = [{{ from = 'orders', by = 'key', {keys} }}] }}"
        );
        Scenario::parse("it.toml", &text, &Default::default()).err().map(|error| error.to_string())
    };
    assert_eq!(error("to = 'orders', values = { v = 1 }"), None);
    assert!(error("to = ['orders', 'invoices'], values = { v = 1 }").unwrap().contains("would check nothing"));
    assert!(error("to = 'orders', values = {}").is_some());
}

#[test]
fn a_repeat_with_another_value_in_a_kept_field_is_wrong() {
    let with_repeat =
        |repeat| flow_with("same_in_repeats = ['number']", &[message(r#"{"number":7}"#), message(repeat)]);
    with_repeat(r#"{"number":7,"at":2}"#).assert_holds();
    let summary = with_repeat(r#"{"number":8}"#).result().findings.remove(0).summary;
    assert!(summary.ends_with("has number `8` in a repeat, and had `7` at first"), "{summary}");
}

#[test]
fn a_path_reads_xml_and_names_with_dots_and_prefers_a_nested_field() {
    for body in [r#"<a><v><w>1</w></v></a>"#, r#"{"v.w":1}"#, r#"{"v":{"w":1},"v.w":2}"#] {
        flow_with("values = { 'v.w' = 1 }", &[message(body)]).assert_holds();
    }
}

#[test]
fn a_copy_may_have_more_digits_only_if_the_schema_of_its_source_has_32_bits() {
    let anomalies = |float_bits: &[u32], copy| {
        let mut it = flow_with("values = { paid = { copy = 'amount' } }", &[message(copy)]);
        it.inputs.items[0].value = Some(r#"{"amount":19.99}"#.into());
        it.inputs.items[0].envelope.float_bits = float_bits.to_vec();
        it.anomalies().concat()
    };
    let (float, widened) = ([19.99_f32.to_bits()], r#"{"paid":19.989999771118164}"#);
    assert_eq!(
        [anomalies(&float, widened), anomalies(&[], widened), anomalies(&float, r#"{"paid":19.98}"#)],
        ["", "wrong", "wrong"]
    );
}
