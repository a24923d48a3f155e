//! Writes the flow from a table to one that follows it.

use plan::write::{key, text};
use plan::{FlowEnd, Plan};

use super::{Checks, Rejected, Subject, query_name};
use crate::places;
use crate::queries::Table;
use crate::replicas::Replica;
use crate::totals::Formula;
use crate::way::Way;

impl<'a> Checks<'a> {
    pub(super) fn add_replica(&mut self, plan: &Plan, way: &Way<'_>, replica: &Replica<'a>, rejected: &Rejected) {
        let [from, label] = [replica.source, replica.copy].map(|place| places::label(plan, place));
        let (Some(source), Some(copy)) = (Table::of(plan, replica.source), Table::of(plan, replica.copy)) else {
            return;
        };
        if rejected.contains_key(&label) {
            return;
        }
        let fields = replica.columns.iter().copied().chain([replica.key]).collect();
        let ends = [(source, replica.source), (copy, replica.copy)].map(|(table, place)| {
            let remark = "Learned: many inputs change these rows.";
            FlowEnd::Facts(self.add_query(table, &query_name(plan, way, place), remark, table.select(&fields)))
        });
        let entry = |column: &&str| format!("{} = {}", key(column), Formula::Last(column).to_toml(None));
        let entries = Vec::from_iter(replica.columns.iter().map(entry)).join(", ");
        let keys = format!("by = {}\naggregates = {{ {entries} }}\n", text(replica.key));
        let remark = format!("Learned: {label} ended with the values of {from}.");
        self.ways.push(format!("{from} -> {label} (the same {})", replica.columns.join(", ")));
        let name = format!("{} to {}", ends[0], ends[1]);
        if self.add_flow(&ends, Subject { name, label, from, guesses: Vec::new(), reordered: None }, &remark, &keys) {
            // Rows have no times, so only the flows of the inputs can show a recovery.
            self.document.allow(&format!("flow/idle/{}/{}", ends[0], ends[1]));
        }
        self.covered.push(replica.copy);
    }
}
