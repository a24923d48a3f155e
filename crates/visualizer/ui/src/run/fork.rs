//! Builds a fork: a job that reruns a trace's plan with an extra fault.

use scenario::{FaultForm, Plan, Takes};
use trace::{Name, Phase};

use super::Job;
use crate::model::Model;

/// A fault that the map's context menu offers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum QuickFault {
    /// Kill the node's process, and restart it later.
    Crash(Name),
    /// Pause the node's process.
    Pause(Name),
    /// Cut all links of the node.
    Isolate(Name),
    /// Cut the link between two nodes.
    Cut(Name, Name),
}

/// Writes the TOML for a fault of this kind that targets the selected node or partition.
pub fn fault_template(form: &FaultForm, node: Option<Name>, partition: Option<trace::Partition>) -> String {
    let node = node.map_or("leader(orders/0)".to_owned(), |node| node.to_string());
    let partition = partition.map_or("orders/0".to_owned(), |partition| partition.to_string());
    let topic = partition.rsplit_once('/').map_or(partition.as_str(), |(topic, _)| topic);
    let mut text = format!("kind = \"{}\"\n", form.name);
    let is_duration = |name: &str| matches!(name, "for" | "down");
    for parameter in form.parameters.iter().filter(|parameter| parameter.required || is_duration(parameter.name)) {
        let value = match (parameter.takes, parameter.name) {
            (Takes::Selector, "to") => "\"brokers\"".to_owned(),
            (Takes::Selector, _) => format!("\"{node}\""),
            (Takes::Duration | Takes::Until, _) => "\"10s\"".to_owned(),
            (Takes::Latency, _) => "{ p50 = \"200ms\", p99 = \"1s\" }".to_owned(),
            (Takes::Text, "partition") => format!("\"{partition}\""),
            (Takes::Topic, _) => format!("\"{topic}\""),
            (Takes::Ratio, _) => "\"1%\"".to_owned(),
            (Takes::Bandwidth, _) => "\"1Mbit/s\"".to_owned(),
            (Takes::Count, _) => "6".to_owned(),
            (Takes::Counts, _) => "[1, 2, 3]".to_owned(),
            (Takes::Boolean, _) => "true".to_owned(),
            (Takes::Api, _) => "\"Fetch\"".to_owned(),
            _ => "\"\"".to_owned(),
        };
        text += &format!("{} = {value}\n", parameter.name);
    }
    text
}

/// Builds the job that reruns a trace's plan with an extra fault at the event `now`. `fault` is TOML as in a scenario.
///
/// # Errors
/// If the fault is invalid, `now` is before the chaos phase, or the trace has no plan that this build can run.
pub fn fork(model: &Model, now: usize, fault: &str) -> Result<Job, String> {
    let Some(plan) = model.plan() else { return Err("This trace holds no plan that this version can run.".into()) };
    let chaos = model.history().phases.iter().find(|(_, phase)| *phase == Phase::Chaos);
    let chaos_start = chaos.map_or(u64::MAX, |(index, _)| model.at(*index));
    let Some(after) = model.at(now).checked_sub(chaos_start) else {
        return Err("No fault can begin before the chaos does: go to a later time.".into());
    };
    let is_taken = |id: &str| plan.faults.iter().any(|fault| fault.id == id);
    let id = (1..).map(|n| format!("fork-{n}")).find(|id| !is_taken(id)).unwrap_or_default();
    // Append the fault as text, so that a parse error can quote its lines.
    let text = format!("{}\n[[fault]]\nid = \"{id}\"\nat = \"{after}ns\"\n{fault}\n", plan.to_toml());
    Plan::parse("the plan", &text).map_err(|error| error.to_string())?;
    let runs_dir = std::path::Path::new("runs").join(&plan.name);
    let free = (1..).map(|n| runs_dir.join(format!("fork-{n}"))).find(|folder| !folder.exists());
    let out = free.unwrap_or(runs_dir).join(plan.seed.to_string());
    let arguments = ["run", "-", "--json", "--out"].map(str::to_owned).into_iter().chain([out.display().to_string()]);
    Ok(Job {
        title: format!("{}, seed {}, with another fault", plan.name, plan.seed),
        arguments: arguments.collect(),
        input: Some(text),
        out: Some(out),
        ..Job::default()
    })
}

#[cfg(test)]
mod tests {
    use scenario::FaultType;

    use super::*;

    #[test]
    fn a_fork_adds_one_fault_to_the_same_plan() {
        let model = Model::example();
        let now = model.index_at(22_000_000_000);
        let job = fork(&model, now, "kind = \"crash\"\nnode = \"broker-2\"").unwrap();
        let plan = Plan::parse("plan", &job.input.unwrap()).unwrap();
        let old = model.plan().unwrap();
        assert_eq!((plan.seed, plan.faults.len()), (old.seed, old.faults.len() + 1));
        assert_eq!(plan.faults.last().unwrap().kind.fault_type(), FaultType::Crash);
    }

    #[test]
    fn an_invalid_or_too_early_fault_is_rejected_with_a_reason() {
        let model = Model::example();
        let late = model.index_at(30_000_000_000);
        assert!(fork(&model, late, "kind = \"crash\"\nnode = \"broker-9\"").unwrap_err().contains("broker-9"));
        assert!(fork(&model, late, "kind = ").is_err());
        assert!(fork(&model, 0, "kind = \"crash\"\nnode = \"broker-2\"").unwrap_err().contains("chaos"));
    }

    #[test]
    fn templates_of_simple_faults_are_valid_without_edits() {
        let model = Model::example();
        let now = model.index_at(20_000_000_000);
        let (node, partition) = (Some(Name::new("broker-2")), Some(trace::Partition::new("orders", 0)));
        use FaultType as F;
        for fault_type in
            [F::Crash, F::Pause, F::Isolate, F::PowerLoss, F::Partition, F::SlowLink, F::StallDisk, F::BitRot]
        {
            let text = fault_template(fault_type.form(), node, partition);
            assert!(fork(&model, now, &text).is_ok(), "{text}\n{:?}", fork(&model, now, &text).err());
        }
    }
}
