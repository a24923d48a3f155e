//! Keeps the state around one process of a program: its folder, connections, output and exits. Knows no run.

mod base_checkout;
mod bit_rot;
mod connections;
pub mod environment;
mod exits;
mod failure;
mod folder;
pub mod frames;
mod growth;
mod inputs;
mod installed;
mod librdkafka;
pub mod lines;
mod locations;
mod log;
mod outputs;
mod path_replacement;
mod repeats;
mod short_reads;
mod spins;

pub use self::base_checkout::BaseCheckout;
pub use self::bit_rot::BitRot;
pub use self::connections::{CloseKind, Connections, Peer, is_arrival_on};
pub use self::exits::{Exits, restart_delay};
pub use self::failure::{Failure, ORACLE, Severity, describe_obstacles};
pub use self::folder::{
    Folder, Root, TEMPORARY, cache_folder, has_dependencies, remove_folders_and_exit, volume_error,
};
pub use self::growth::{Growth, Usage};
pub use self::inputs::{ABSENT, Input, hash, path_state, settled_version};
pub use self::installed::InstalledPaths;
pub use self::locations::Locations;
pub use self::log::{NodeOutput, OutputLine, ProgramLog, ProgramWarning};
pub use self::outputs::{IGNORE_ALL, is_output};
pub use self::repeats::Repeats;
pub use self::short_reads::ShortReads;
pub use self::spins::{FoundLoop, describe_stack};
