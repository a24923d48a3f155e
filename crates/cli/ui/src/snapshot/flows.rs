//! Writes the lines of a snapshot about flows.

use std::collections::BTreeSet;

use outcome::FlowRecord;

/// Names the key, the headers and the fields of a flow's outputs.
pub fn output_line(flow: &FlowRecord) -> Option<String> {
    let shape = flow.output.as_ref()?;
    let list = |names: &BTreeSet<String>| {
        if names.is_empty() { "none".to_owned() } else { Vec::from_iter(names.clone()).join(", ") }
    };
    let line = format!(
        "output of flow {}: key {}; headers {}; fields {}",
        flow.flow,
        shape.describe_key(),
        list(&shape.headers),
        list(&shape.fields)
    );
    Some(state::one_line(&line).into_owned())
}

/// Describes a flow without counts, which depend on the machine.
pub fn line(flow: &FlowRecord) -> String {
    let share = |count: u64| match count {
        0 => "none",
        _ if count <= flow.inputs / 2 => "some",
        _ => "most",
    };
    format!("flow {}: without output {}, repeated {}", flow.flow, share(flow.without_output), share(flow.duplicates))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_outputs_are_described_by_their_share_of_the_inputs() {
        for (duplicates, share) in [(0, "none"), (1, "some"), (5, "some"), (6, "most")] {
            let flow = FlowRecord { flow: "a".into(), inputs: 10, duplicates, ..FlowRecord::default() };
            assert_eq!(line(&flow), format!("flow a: without output none, repeated {share}"));
        }
    }
}
