//! Writes the lines of a snapshot about flows, and compares with snapshots of releases that wrote none.

use std::collections::BTreeSet;

use outcome::FlowRecord;

/// The end of the line of a flow in which each input has one output.
const EXACTLY_ONCE: &str = ": without output none, repeated none";

/// The beginning of the line about a flow's outputs.
const OUTPUT: &str = "output of flow ";

/// Names the key, the headers and the fields of a flow's outputs.
pub fn output_line(flow: &FlowRecord) -> Option<String> {
    let shape = flow.output.as_ref()?;
    let list = |names: &BTreeSet<String>| {
        if names.is_empty() { "none".to_owned() } else { Vec::from_iter(names.clone()).join(", ") }
    };
    let line = format!(
        "{OUTPUT}{}: key {}; headers {}; fields {}",
        flow.flow,
        shape.describe_key(),
        list(&shape.headers),
        list(&shape.fields)
    );
    Some(state::one_line(&line).into_owned())
}

pub fn has_outputs(text: &str) -> bool {
    text.lines().any(|line| line.starts_with(OUTPUT))
}

/// Returns a snapshot's text without the results of [`output_line`].
pub fn remove_outputs(text: &str) -> String {
    Vec::from_iter(text.lines().filter(|line| !line.starts_with(OUTPUT))).join("\n")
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

/// Whether a snapshot without lines about flows stands for this text. It does if each input has one output.
pub fn matches_earlier_format(stored: &str, current: &str) -> bool {
    stored.lines().eq(current.lines().filter(|line| !line.ends_with(EXACTLY_ONCE)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_without_flows_matches_until_an_output_is_repeated() {
        let text = |duplicates| {
            let mut flow = FlowRecord::default();
            (flow.inputs, flow.duplicates) = (10, duplicates);
            format!("title\n{}\nPASS", line(&flow))
        };
        assert_eq!([0, 1, 20].map(|count| matches_earlier_format("title\nPASS", &text(count))), [true, false, false]);
        assert!(text(1).contains("repeated some") && text(20).contains("repeated most"));
    }
}
