//! Step 1: collects the items at the ends of a flow from the facts and the components.

mod copies;
mod ends;
mod facts;
mod inputs;
mod requests;
mod rows;
mod run;
mod workers;

pub use self::ends::{end, ends, outputs};
pub use self::inputs::{inputs, other_inputs};
pub use self::run::{FinishedRun, Side};
pub use self::workers::workers;
