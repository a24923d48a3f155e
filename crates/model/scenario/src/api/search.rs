//! Defines the built-in variants. In `search`, each seed draws faults and settings in place of the written faults.

use plan::write::string_array;
use plan::{Duration, Plan};

use crate::Scenario;
use crate::draw::swarm::{MARK_FAMILIES, families};
use crate::help::templates::SearchVariant;
use crate::systems;

/// The built-in variant that draws faults.
pub const SEARCH: &str = "search";
/// The built-in variant that changes nothing, with which a sweep leaves [`SEARCH`] out.
pub const WRITTEN: &str = "written";

/// The time by which chaos outlasts the usual timeouts of a program's client library.
const BEYOND_TIMEOUTS: Duration = Duration::from_secs(110);

/// The changes that apply on every kind of broker. The conditions of `[expect]` describe the written faults, and so go with them.
const CHANGES: [&str; 10] = [
    "fault=[]",
    "note=[]",
    "expect.sometimes=[]",
    "expect.never=[]",
    "expect.eventually=[]",
    "expect.violation=[]",
    "chaos.weights={}",
    "chaos.at_events=\"40%\"",
    "chaos.holds=\"all\"",
    "chaos.outages=\"long\"",
];

impl Scenario {
    /// Whether a sweep of seeds adds the built-in variant [`SEARCH`], since none was named.
    pub fn is_searched_in_sweeps(&self) -> bool {
        self.has_built_in_search() && self.source.options.variant.is_none()
    }

    /// Whether the scenario has a cluster, and neither random faults nor variants. One that expects a violation shows a known
    /// harm, which a search would only find again.
    pub fn has_built_in_search(&self) -> bool {
        let is_plain = self.chaos.is_none() && self.variants.is_empty() && !self.is_plan();
        is_plain && self.draft.has_cluster() && self.draft.expect.violation.is_empty()
    }

    /// The changes of the built-in variant with this name, as `PATH=VALUE`. `None` if this scenario has no such variant.
    pub(super) fn built_in_variant(&self, name: &str) -> Option<Vec<String>> {
        match name {
            _ if self.is_plan() || self.needs_variant() => None,
            WRITTEN => Some(Vec::new()),
            SEARCH if self.draft.has_cluster() => Some(self.search()),
            _ => None,
        }
    }

    fn search(&self) -> Vec<String> {
        let plan = &self.draft;
        let SearchVariant { settle, max_down, allow } = systems::of_system(plan.system()).search_variant();
        let mut changes = Vec::from(CHANGES.map(str::to_owned));
        changes.push(format!("phases.settle=\"{}\"", settle.max(plan.phases.settle)));
        changes.push(format!("chaos.max_down={max_down}"));
        changes.push(format!("chaos.swarm={}", string_array(&drawn_families(plan))));
        changes.extend(allow.map(|anomaly| format!("expect.allow+=[\"{anomaly}\"]")));
        if !plan.has_programs() {
            return changes;
        }
        let outages = plan.system().catalogue().long_outages;
        let chaos = outages.request.max(outages.session).plus(BEYOND_TIMEOUTS);
        changes.push(format!("phases.chaos=\"{}\"", chaos.max(plan.phases.chaos)));
        changes.push("chaos.at_steps=\"70%\"".into());
        let programs = plan.consumers.iter().filter(|it| it.count == 1 && it.program.is_some());
        for consumer in programs.filter(|it| !self.single_instances.contains(&it.name)) {
            let table = if consumer.output.is_some() { "processor" } else { "consumer" };
            changes.push(format!("{table}.{}.count=2", consumer.name));
        }
        let inputs = plan.producers.iter().filter(|it| it.program.is_none());
        changes.extend(inputs.map(|producer| format!("producer.{}.rate=\"1/s\"", producer.name)));
        changes
    }
}

/// The families of settings that each seed varies. A deployment's defaults are its settings too, and a program keeps its brokers.
fn drawn_families(plan: &Plan) -> Vec<String> {
    if !plan.origin.deployment_files.is_empty() {
        return Vec::new();
    }
    let all = families(systems::of_system(plan.system())).into_iter().filter(|family| !MARK_FAMILIES.contains(family));
    all.filter(|family| !plan.has_programs() || *family == "clients").map(str::to_owned).collect()
}
