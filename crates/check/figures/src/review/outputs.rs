//! Compares the keys, headers and fields of the outputs of two runs.

use std::collections::BTreeSet;

use ::outcome::{FlowRecord, OutputShape};

use super::{Kind, Row};

/// A part that is gone is weaker, since a reader may depend on it. One that is new is only different.
pub fn changed_outputs(base: &[FlowRecord], new: &[FlowRecord]) -> Vec<Row> {
    let mut rows = Vec::new();
    for flow in new {
        let earlier = base.iter().find(|it| it.flow == flow.flow).and_then(|it| it.output.as_ref());
        if let Some((earlier, later)) = earlier.zip(flow.output.as_ref()) {
            rows.extend(changes(&format!("output of {}", flow.flow), earlier, later));
        }
    }
    rows
}

fn changes(subject: &str, base: &OutputShape, new: &OutputShape) -> Vec<Row> {
    let mut rows = Vec::new();
    let (name, keys) = (format!("{subject}: key"), [base, new].map(OutputShape::describe_key));
    if base.has_key && (!new.has_key || base.key_field.is_some() && base.key_field != new.key_field) {
        rows.push(Row::weaker(
            name,
            [&keys[0], &keys[1]],
            "outputs that had one key may reach other partitions, and lose their order",
        ));
    } else if keys[0] != keys[1] {
        rows.push(Row::new(Kind::Guarantee, name, keys));
    }
    let mut add = |part: &str, base: &BTreeSet<String>, new: &BTreeSet<String>| {
        for name in base.difference(new) {
            rows.push(Row::weaker(
                format!("{subject}: {part} {name}"),
                ["present", "absent"],
                "a reader may depend on it",
            ));
        }
        for name in new.difference(base) {
            rows.push(Row::new(
                Kind::Guarantee,
                format!("{subject}: {part} {name}"),
                ["absent", "present"].map(String::from),
            ));
        }
    };
    add("header", &base.headers, &new.headers);
    add("field", &base.fields, &new.fields);
    rows
}
