//! Groups the lanes that depend only on the visible range, so that they can be cached while the cursor moves.

use super::{
    DensityColumn, GroupLanes, LagLane, OperationColumn, ServiceLane, TransactionLane, View, density, group_lanes,
    lag_lanes, operations, service_lanes, transaction_lanes,
};
use crate::model::Model;

/// In points.
const DENSITY_COLUMN_WIDTH: f32 = 2.0;
/// The column width of the service, lag and operation lanes, in points.
const CLIENT_COLUMN_WIDTH: f32 = 3.0;

/// The timeline lanes that do not depend on the focus.
#[derive(Clone, PartialEq, Debug)]
pub struct Lanes {
    /// The event count and worst severity of each column.
    pub density: Vec<DensityColumn>,
    /// Each service's sent and received records, and its waits.
    pub services: Vec<ServiceLane>,
    /// Each group's generations and owners.
    pub groups: Vec<GroupLanes>,
    /// Each reader's lag.
    pub lags: Vec<LagLane>,
    /// Each producer's transactions.
    pub transactions: Vec<TransactionLane>,
    /// The outcomes of sent records.
    pub operations: Vec<OperationColumn>,
}

impl Lanes {
    /// Lays out the lanes for a visible range.
    pub fn of(model: &Model, view: &View) -> Lanes {
        let columns = |width: f32| (view.width / width) as usize;
        Lanes {
            density: density(model, view, columns(DENSITY_COLUMN_WIDTH)),
            services: service_lanes(model, view, columns(CLIENT_COLUMN_WIDTH)),
            groups: group_lanes(model, view),
            lags: lag_lanes(model, view, columns(CLIENT_COLUMN_WIDTH)),
            transactions: transaction_lanes(model, view),
            operations: operations(model, view, columns(CLIENT_COLUMN_WIDTH)),
        }
    }
}
