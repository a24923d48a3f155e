//! TODO

use deployment::rabbitmq::Cluster;

use crate::Failure;
use crate::subject::{Improve, Observation, Remedy, RowSpec};

impl Improve for Cluster {
    fn remedies(&self, _row: &RowSpec, _failure: Failure, _observation: &Observation) -> Vec<Remedy<Self>> {
        Vec::new()
    }
}
