//! Writes the flows with `aggregates`.

use flows::inventory::PlaceKind;
use plan::write::{key, text};
use plan::{FlowEnd, Plan};

use super::{Check, Checks, Rejected, Stage, Subject, query_name};
use crate::links::{by_to_toml, sent_by_to_toml};
use crate::names::leaf;
use crate::places;
use crate::queries::Table;
use crate::totals::{HASH_FIELD, Total};
use crate::way::Way;

impl<'a> Checks<'a> {
    /// Adds the flow of totals that share their place, their inputs and their key. Returns its part of the way.
    pub(super) fn add_totals(
        &mut self,
        plan: &Plan,
        way: &'a Way<'a>,
        all: &[Vec<Check<'_>>],
        totals: &[Total<'a>],
        rejected: &Rejected,
    ) -> Option<Stage> {
        let Total { place, from, key: shared_key, hash_field, .. } = &totals[0];
        let from = &way.stops[*from];
        let place_label = places::label(plan, place);
        let label = format!("{place_label}.{}", totals[0].name());
        let is_checked = all.iter().flatten().any(|(link, _)| link.ends[1].0.place == from.place && !link.is_secondary);
        if rejected.contains_key(&label) || (from.has_rows() && !is_checked) {
            return None;
        }
        let to = match Table::of(plan, place) {
            Some(table) => {
                let fields = totals
                    .iter()
                    .map(|total| total.field)
                    .chain(shared_key.iter().map(|(_, reader)| reader.field.as_str()));
                let name = query_name(plan, way, place);
                FlowEnd::Facts(self.add_query(
                    table,
                    &name,
                    "Learned: many inputs change these rows.",
                    table.select(&fields.collect()),
                ))
            }
            None => FlowEnd::Messages(place.name.clone()),
        };
        let ends = [self.end(plan, from, all, way), to];

        let mut keys = String::new();
        if let Some((field, reader)) = shared_key {
            keys += &format!("by = {}\n", by_to_toml(&text(field), reader));
        }
        // The formulas were derived from the way's own inputs.
        keys.extend(way.sent_by(from).map(sent_by_to_toml));
        // A service that can recognise a repeated request must not count it again.
        let has_identity =
            all.iter().flatten().any(|(link, _)| link.has_identity() && !link.id.field.starts_with("response"));
        if from.place.kind == PlaceKind::Facts && !has_identity {
            keys += "per = \"request\"\n";
        }
        if let Some(name) = hash_field {
            keys += &format!("where_output = {{ {} = {} }}\n", key(HASH_FIELD), text(name));
        }
        let entries: Vec<String> = totals
            .iter()
            .map(|total| format!("{} = {}", key(total.field), total.formula.to_toml(total.initial.as_ref())))
            .collect();
        keys += &format!("aggregates = {{ {} }}\n", entries.join(", "));

        let for_each = shared_key.as_ref().map(|(field, _)| format!(" for each {}", leaf(field))).unwrap_or_default();
        let remark = format!("Learned: these formulas gave the final values in {place_label}{for_each}.");
        let kind = hash_field.map(|name| format!(" ({name})")).unwrap_or_default();
        let name = format!("{} to {}{kind}", ends[0], ends[1]);
        self.add_flow(
            &ends,
            Subject { name, label, from: String::new(), guesses: Vec::new(), reordered: None },
            &remark,
            &keys,
        );
        self.covered.push(place);
        let formulas: Vec<String> =
            totals.iter().map(|total| format!("{} {}", total.name(), total.formula.describe())).collect();
        Some(Stage { place: place_label, details: vec![formulas.join(", ") + &for_each] })
    }
}

pub fn share_flow(one: &Total<'_>, other: &Total<'_>) -> bool {
    let key = |total: &Total<'_>| total.key.as_ref().map(|(field, reader)| (field.to_string(), reader.to_toml()));
    one.place == other.place && (one.from, one.hash_field, key(one)) == (other.from, other.hash_field, key(other))
}
