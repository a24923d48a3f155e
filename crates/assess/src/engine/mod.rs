//! Fills the table and searches for fixes, for any kind of broker.

use deployment::Deployment;

use crate::subject::{Describe, Improve, Simulate};
use crate::{Assessment, Error, Runner};

pub(crate) fn assess<C: Describe + Simulate + Improve + Clone>(
    _deployment: &Deployment,
    _cluster: &C,
    _runner: &mut dyn Runner,
) -> Result<Assessment, Error> {
    todo!()
}
