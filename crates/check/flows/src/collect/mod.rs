//! Step 1: collects the items at the ends of a flow from the facts and the components.

mod batches;
mod copies;
mod ends;
mod facts;
mod inputs;
mod odd;
mod requests;
mod rows;
mod run;
mod sent;
mod sources;
mod workers;

pub use self::batches::items_of;
pub use self::ends::{end, ends, outputs};
pub use self::inputs::{inputs, other_inputs};
pub use self::odd::{OddInputs, odd_input_steps};
pub use self::rows::make_mismatched_optional;
pub use self::run::{FinishedRun, Side};
pub use self::sent::{history_position, sent_messages};
pub use self::sources::{SourceInput, decoded, source_inputs, without_response};
pub use self::workers::workers;
