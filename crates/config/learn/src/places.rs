//! Names the places of a run, finds the steps that write to them, and recognises those that hold no result.

use flows::inventory::{Place, PlaceKind, ProgramStep};
use plan::{FlowEnd, Plan, ServerPreset};
use steps::Role;

use crate::names::has_any;

/// The [`exclusion`] of a place whose name is that of a log.
pub const LOG: &str = "a log";

/// Names a place for a reader.
pub fn label(plan: &Plan, place: &Place) -> String {
    match &place.kind {
        PlaceKind::Messages => plan.describe_end(&FlowEnd::Messages(place.name.clone())),
        PlaceKind::Facts => plan.describe_end(&FlowEnd::Facts(place.name.clone())),
        PlaceKind::Rows(server, _) => format!("{server}.{}", place.name),
    }
}

/// The product that has a place with rows.
pub fn preset(plan: &Plan, place: &Place) -> Option<ServerPreset> {
    let PlaceKind::Rows(server, _) = &place.kind else { return None };
    plan.servers.iter().find(|it| it.name == *server)?.preset
}

/// Whether a step writes to a place with rows. A script of Redis names its keys only in its content, and so may a bulk request.
pub fn writes_rows(step: &ProgramStep, place: &Place) -> bool {
    let name = place.name.split('*').next().unwrap_or_default().to_lowercase();
    let is_named = |word: &str| {
        word.rsplit('.').next() == name.rsplit('.').next()
            || (place.name.contains([':', '*']) && name.starts_with(word.trim_end_matches('*')))
    };
    let names_in_content = step.name.verb().starts_with("EVAL") || step.name.verb() == "bulk";
    matches!(&place.kind, PlaceKind::Rows(server, _) if *server == step.peer)
        && step.role == Role::Write
        && (step.name.object().is_some_and(|object| is_named(&object.to_lowercase()))
            || (names_in_content && step.content.to_lowercase().contains(&name)))
}

/// The reason why the name or the kind of a place makes it no destination.
pub fn exclusion(place: &Place) -> Option<&'static str> {
    match &place.kind {
        PlaceKind::Facts => None,
        PlaceKind::Messages if has_any(&place.name, "changelog repartition") => {
            Some("an internal topic of a stream processor")
        }
        PlaceKind::Messages if has_any(&place.name, "dlq dlt dlx dead") => Some("a place for dead letters"),
        PlaceKind::Messages if steps::labels::stable_name(&place.name).contains('*') => Some("temporary"),
        PlaceKind::Rows(..) if has_any(&place.name, "outbox") => Some("an outbox"),
        PlaceKind::Rows(_, table) if table.expires || has_any(&place.name, "cache cached lock") => Some("a cache"),
        _ => has_any(&place.name, "log logging audit metric trace").then_some(LOG),
    }
}
