//! Tests alternatives, `where`, and the forms of `by`.

use super::*;
use crate::ids::{NoId, Selection, fields};

/// Judges a flow from `orders` with the given keys. Each item is its value, and each output list belongs to one destination.
fn judged(keys: &str, inputs: &[&str], outputs: &[&[&str]]) -> FlowResult {
    let end = |values: &[&str], new: fn(&str, u64) -> Item| {
        let item = |(value, at): (&&str, u64)| Item { value: Some(value.to_string().into()), ..new("", at) };
        End { items: values.iter().zip(10..).map(item).collect(), ..End::default() }
    };
    let outputs: Vec<End> = outputs.iter().map(|values| end(values, output)).collect();
    let run = Circumstances { end: 100 * SECOND, ..Circumstances::default() };
    judge(&flow(keys), &end(inputs, done), &outputs, &run)
}

/// Reads the flow, and checks that a plan keeps it.
fn flow(keys: &str) -> Flow {
    let text = format!(
        "schema = 1\nname = 'it'\nintent = 'A flow.'\ncluster = {{ brokers = 1, controllers = 1 }}
        topic = [{{ name = 'orders' }}, {{ name = 'invoices' }}, {{ name = 'rejected' }}]
        producer = [{{ name = 'shop', topic = 'orders', rate = '1/s', value = '10B' }}]
        expect = {{ flows = [{{ from = 'orders', times = 'exactly-once', {keys} }}] }}"
    );
    let read = |text: &str| Scenario::parse("it.toml", text, &Default::default()).unwrap().resolve(1, None).unwrap();
    let mut plan = read(&text);
    assert_eq!(scenario::parse_plan("plan.toml", &plan.to_toml()).unwrap().expect.flows, plan.expect.flows);
    plan.expect.flows.remove(0)
}

fn ids(by: &str, item: &Item) -> Result<Vec<String>, NoId> {
    let ids = IdReader::new(flow(&format!("to = 'invoices', by = {by}")).part(0)).ids(item)?;
    Ok(ids.iter().map(|id| String::from_utf8_lossy(id).into_owned()).collect())
}

fn signatures(result: &FlowResult) -> Vec<&str> {
    result.findings.iter().map(|it| it.signature.as_str()).collect()
}

#[test]
fn an_output_at_any_alternative_counts_and_one_at_two_is_a_duplicate() {
    let keys = "to = ['invoices', 'rejected'], by = { from = 'value', to = ['value', 'order'] }";
    let success = judged(keys, &["1", "2"], &[&["1"], &[r#"{"order":2}"#]]).success;
    assert_eq!(success.unwrap(), "orders to invoices or rejected exactly once (2 inputs, 2 outputs)");
    assert_eq!(
        signatures(&judged(keys, &["1", "2"], &[&["1"], &[r#"{"order":1}"#]])),
        ["flow/missing/orders/invoices+rejected", "flow/duplicate/orders/invoices+rejected"]
    );
}

#[test]
fn an_excluded_input_needs_no_output_and_may_have_none() {
    let keys = "to = 'invoices', by = 'id', where = { type = 'order' }";
    let inputs = [r#"{"id":1,"type":"order"}"#, r#"{"id":2,"type":"ping"}"#, r#"{"type":"ping"}"#];
    let success = judged(keys, &inputs, &[&inputs[..1]]).success.unwrap();
    assert!(success.ends_with("(1 input, 1 output, 2 more inputs excluded by `where`)"), "{success}");
    let result = judged(keys, &inputs, &[&inputs[..2]]);
    assert_eq!(signatures(&result), ["flow/unexpected/orders/invoices"]);
    assert!(result.findings[0].summary.contains("`where` excludes its input"));
}

#[test]
fn a_filter_that_selects_nothing_or_cannot_be_applied_makes_the_flow_vacuous() {
    let (keys, order) = ("to = 'invoices', by = 'value', where = { type = 'order' }", r#"{"type":"order"}"#);
    assert!(judged(keys, &["{}"], &[&[]]).vacuity.unwrap().contains("`where` selects none of 1 input"));
    assert!(judged(keys, &[order, "text"], &[&[order]]).vacuity.unwrap().contains("is not JSON"));
}

#[test]
fn each_test_of_where_selects_by_its_rule() {
    let order = with_value(done("k", 1), r#"{"total":"12.50","paid":true,"to":{"country":"DE"},"tags":["a","b"]}"#);
    let selects = |tests: &str| {
        Selection::new(&flow(&format!("to = 'invoices', by = 'key', where = {{ {tests} }}")).filters).selects(&order)
    };
    for tests in [
        "total = 12.5, paid = true, key = 'k'",
        "to.country = ['FR', 'DE']",
        "'to.country' = { pattern = '^D', not = 'DK' }",
        "total = { min = 12.5, max = 13 }",
        "'tags.*' = 'b'",
        "absent = { not = 1 }",
    ] {
        assert_eq!(selects(tests), Ok(true), "{tests}");
    }
    for tests in [
        "paid = true, total = 12",
        "total = { min = 13 }",
        "total = { max = 12 }",
        "paid = { min = 0 }",
        "'tags.*' = { not = 'b' }",
        "absent = { pattern = '' }",
    ] {
        assert_eq!(selects(tests), Ok(false), "{tests}");
    }
}

#[test]
fn by_reaches_into_arrays_texts_headers_and_paths() {
    let value = r#"[["o-1"],{"lines":[{"id":1},{"id":"2"}],"subject":"Order o-3 shipped","payload":"{\"id\":4}"}]"#;
    let envelope = Envelope {
        headers: vec![("Order-Id".into(), "o-5".into())],
        url: Some("http://a/b/o%206/c?d/e".into()),
        ..Envelope::default()
    };
    let item = Item { envelope, ..with_value(done("", 1), value) };
    for (by, expected) in [
        ("'0.0'", "o-1"),
        ("'1.lines.*.id'", "1 2"),
        (r"{ field = '1.subject', pattern = 'Order (\S+)' }", "o-3"),
        ("'1.payload.id'", "4"),
        ("'header(order-id)'", "o-5"),
        ("'segment(2)'", "o 6"),
        ("'segment(-1)'", "c"),
    ] {
        assert_eq!(ids(by, &item).unwrap().join(" "), expected);
    }
    assert_eq!(ids("'1.lines.*.sku'", &item), Err(NoId::NoField));
    assert_eq!(ids("'header(other)'", &item), Err(NoId::NoHeader));
    assert_eq!(ids("'segment(4)'", &item), Err(NoId::NoSegment));
}

#[test]
fn a_field_of_a_request_is_found_in_its_form_or_query() {
    let request = |id| {
        let envelope = Envelope { url: Some("http://api/orders".into()), ..Envelope::default() };
        Item { envelope, location: Location::Request(Name::new("browser-0")), ..with_value(done("", 1), id) }
    };
    for id in [
        "n=2&to.street=o+1%2B",
        "/orders?to%2Estreet=o%201%2b&n=2",
        r#"{"body":"to.street=o+1%2B","response":{"id":1}}"#,
        r#"{"to":{"street":"o 1+"},"body":"to.street=other","response":1}"#,
    ] {
        assert_eq!(ids("'to.street'", &request(id)).unwrap(), ["o 1+"], "{id}");
        assert!(fields(&request(id)).contains(&FlowKey::Field(vec!["to".into(), "street".into()])), "{id}");
    }
    // A program's line is no form, and a request without the field is compared as it is.
    let line = Item { envelope: Envelope::default(), location: Location::Fact(Name::new("api-0")), ..request("id=1") };
    assert_eq!([ids("'id'", &line).unwrap(), ids("'n'", &request("id=1")).unwrap()], [["id=1"], ["id=1"]]);
}

#[test]
fn each_element_of_an_array_needs_its_own_output() {
    let (keys, inputs) =
        ("to = 'invoices', by = { from = 'lines.*', to = 'value' }", [r#"{"lines":[1,2]}"#, r#"{"lines":[]}"#]);
    assert!(judged(keys, &inputs, &[&["1", "2"]]).success.unwrap().ends_with("(2 inputs, 2 outputs)"));
    assert_eq!(signatures(&judged(keys, &inputs, &[&["1"]])), ["flow/missing/orders/invoices"]);
}

#[test]
fn an_output_without_the_pattern_is_ignored_unless_all_lack_it() {
    let keys = r"to = 'invoices', by = { from = 'value', to = { pattern = 'Order (\d+)' } }";
    assert!(judged(keys, &["1"], &[&["Welcome", "Order 1"]]).success.is_some());
    assert!(judged(keys, &["1"], &[&["Welcome"]]).vacuity.unwrap().contains(r"has no `Order (\d+)` in `value`"));
}

#[test]
fn numbers_match_texts_with_the_same_digits() {
    let id = |json: &str| ids("'0'", &Item { value: Some(format!("[{json}]").into()), ..done("", 1) }).unwrap();
    for (number, text) in
        [("17", "17"), ("12.5", "12.50"), ("100.0", "100"), ("-123456789012345678901", "-123456789012345678901")]
    {
        assert_eq!(id(number), id(&format!("\"{text}\"")));
    }
    assert_ne!(id("123456789012345678901"), id("123456789012345678902"));
    assert_ne!(id("100"), id("1"));
}

#[test]
fn random_values_never_panic_and_a_string_keeps_its_text() {
    let reader = IdReader::new(FlowKey::Field(vec!["0".into()]).into());
    let pieces = ["\"", "\\", "[", "]", "-", ".", "e", ",", "0", "12345678901234567890", "ä"];
    let mut seed = 1_u64;
    for _ in 0..500 {
        let mut piece = |_| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            pieces[(seed >> 33) as usize % pieces.len()]
        };
        let text = format!("{}x", (0..6).map(&mut piece).collect::<String>());
        let ids = |value: String| reader.ids(&Item { value: Some(value.into()), ..done("", 1) });
        assert_eq!(ids(serde_json::json!([text]).to_string()), Ok(vec![text.clone().into()]));
        assert!(ids(text).is_err());
    }
}

#[test]
fn if_the_sides_name_the_id_differently_the_advice_has_both_names() {
    let result = judged("to = 'invoices', by = 'id'", &[r#"{"id":7}"#], &[&[r#"[[7]]"#]]);
    assert!(result.vacuity.unwrap().ends_with(r#"Try by = { from = "id", to = "0.0" }"#));
}

#[test]
fn zeros_at_the_end_of_a_fraction_distinguish_texts_but_not_numbers() {
    let keys = "to = 'invoices', by = '0'";
    let (short, long, number) = (r#"["1.1"]"#, r#"["1.10"]"#, "[1.1]");
    let anomalies = ["flow/missing/orders/invoices", "flow/duplicate/orders/invoices"];
    assert_eq!(signatures(&judged(keys, &[short, long], &[&[short, short]])), anomalies);
    assert!(judged(keys, &[long], &[&[number]]).success.is_some());
    assert!(judged(keys, &[number], &[&[long]]).success.is_some());
    let selects = |(value, input)| {
        let flow = flow(&format!("{keys}, where = {{ 0 = {value} }}"));
        Selection::new(&flow.filters).selects(&with_value(done("", 1), input)).unwrap()
    };
    let selected = [("'1.1'", long), ("1.1", long), ("'1.10'", number), ("1e30", long)].map(selects);
    assert_eq!(selected, [false, true, true, false]);
}

#[test]
fn per_id_requires_one_output_for_all_inputs_with_an_id() {
    let (keys, inputs) = ("to = 'invoices', by = 'value', per = 'id'", ["1", "2", "1"]);
    assert!(judged(keys, &inputs, &[&inputs[..2]]).success.is_some());
    assert_eq!(signatures(&judged(keys, &inputs, &[&inputs])), ["flow/duplicate/orders/invoices"]);
}

#[test]
fn without_a_part_for_the_outputs_an_id_counts_in_any_shape_but_only_as_a_whole_word() {
    let keys = "to = 'invoices', by = { from = 'id' }";
    let inputs = [r#"{"id":"o-1"}"#, r#"{"id":"o-17"}"#, r#"{"id":"a@b.c"}"#];
    let outputs = [r#"{"index":{"_id":"o-1"}}"#, r#"{"text":"Order o\u002d17 is paid"}"#, "to=a%40b.c", "a heartbeat"];
    assert!(judged(keys, &inputs, &[&outputs]).success.is_some());
    let without_first = judged(keys, &inputs, &[&["lock:o-17", "photo-1 o-170", "<to>a@b.c</to>"]]);
    assert_eq!(signatures(&without_first), ["flow/missing/orders/invoices"]);
    assert!(without_first.findings[0].summary.contains("1 of 3 inputs has no output. The first, with id `o-1`"));
}

#[test]
fn a_search_for_a_short_number_or_among_outputs_without_any_id_is_not_judged() {
    let keys = "to = 'invoices', by = { from = 'id' }";
    let short = judged(keys, &[r#"{"id":3}"#], &[&[r#"{"quantity":3}"#]]);
    assert!(short.success.is_none() && short.vacuity.unwrap().contains("may have id `3` by chance"));
    let foreign = judged(keys, &[r#"{"id":"o-1"}"#], &[&["a heartbeat"]]);
    assert!(foreign.findings.is_empty() && foreign.vacuity.unwrap().contains("has the id of no input"));
}
