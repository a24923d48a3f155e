//! TODO

use deployment::kafka::Cluster;

use crate::subject::{RowSpec, Simulate, Trial};
use crate::{Error, Failure};

impl Simulate for Cluster {
    fn rows(&self) -> Vec<RowSpec> {
        todo!()
    }
    fn simplifications(&self) -> Vec<String> {
        todo!()
    }
    fn trials(&self, _failure: Failure, _rows: &[RowSpec]) -> Result<Vec<Trial>, Error> {
        todo!()
    }
}
