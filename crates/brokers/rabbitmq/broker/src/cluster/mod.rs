//! The connections between nodes, their failure detectors, alarms, and the Raft groups that span them.

mod alarms;
mod group;
mod link;
mod membership;
mod message;
mod peers;
mod wal;

pub use self::alarms::{Alarms, wait_for_disk_space};
pub use self::group::{Group, GroupEvent};
pub use self::link::accept_nodes;
pub use self::message::{PeerMessage, Request, Response, distribution_framing};
pub use self::peers::{Peers, SETUP_TIME};
pub use self::wal::WalWriter;
