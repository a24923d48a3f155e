//! Lists everything that a run has sent and stored, with the ids that flows could read. `odradek new --learn` derives checks from it.

mod entry;
mod list;
pub mod replay;

pub use self::entry::{Entry, Sender};
pub use self::list::{Inventory, MAX_ITEMS, Place, PlaceKind, ProgramStep};
