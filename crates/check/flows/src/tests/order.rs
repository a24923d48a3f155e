//! Tests a flow's `order`.

use plan::matching::Field;

use super::*;

/// Inputs with the ids `a`, `b` and `c` and these values, by which they are ordered, and outputs with these ids.
fn ordered(values: [&'static str; 3], outputs: &str) -> Example {
    let inputs =
        ["a", "b", "c"].into_iter().zip(values).zip(1..).map(|((id, value), at)| with_value(done(id, at), value));
    let outputs = outputs.split(' ').zip(10..).map(|(id, at)| output(id, at));
    let mut example = example(Times::AtLeastOnce, &Vec::from_iter(inputs), &Vec::from_iter(outputs));
    example.flow.order = Some(Field::Content(FlowKey::Value));
    example
}

#[test]
fn only_the_first_outputs_of_inputs_with_one_key_must_keep_their_order() {
    for outputs in ["a b c", "b a c", "a c b", "a b c a b c", "a c a b"] {
        assert!(ordered(["x", "y", "x"], outputs).result().success.unwrap().contains("in order within each value"));
    }
    let overtaken = ordered(["x", "y", "x"], "c a b c");
    assert_eq!(overtaken.anomalies(), ["reordered"]);
    assert!(
        overtaken.result().findings[0]
            .summary
            .contains("Within value `x`, the input with key `a` came before that with key `c`")
    );
}

#[test]
fn an_order_that_no_two_inputs_or_only_rows_could_violate_is_not_checked() {
    assert!(ordered(["x", "y", "z"], "c b a").result().vacuity.unwrap().contains("no two inputs"));
    let mut rows = ordered(["x"; 3], "a b c");
    rows.outputs.items[0].location = Location::Row { server: Name::new("db"), has_origin: false };
    assert!(rows.result().vacuity.unwrap().contains("rows do not show"));
}
