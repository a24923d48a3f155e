//! Keeps the exports of earlier releases.

use std::convert::Infallible;
use std::marker::PhantomData;

use crate::FlowRecord;

/// A violation of a flow. No caller outside the workspace could ever make one.
pub struct Case<'a>(PhantomData<&'a Infallible>);

impl FlowRecord {
    /// The record of a flow without violations.
    #[deprecated(note = "set the fields of `FlowRecord::default()`")]
    pub fn new(flow: String, inputs: usize, _cases: &[Case<'_>]) -> FlowRecord {
        FlowRecord { flow, inputs: inputs as u64, ..FlowRecord::default() }
    }
}
