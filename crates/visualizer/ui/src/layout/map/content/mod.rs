//! Collects the nodes, chips and flows that the map shows at one instant.

mod types;

use state::ClusterState;

pub use types::*;

use crate::model::Model;

/// Builds the map's content. `state` is the cluster after the event of `query`.
pub fn map_content(_model: &Model, _state: &ClusterState, _query: &MapQuery) -> MapContent {
    MapContent::default()
}
