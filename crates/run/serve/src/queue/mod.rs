//! The parts of serving that all queue brokers share: their ports, data, oracles, state and readiness.

pub(crate) mod control;
pub(crate) mod directory;
pub(crate) mod elections;
pub(crate) mod layout;
pub(crate) mod losses;

use crate::profile::PortHelp;

pub(crate) const PORT_HELP: PortHelp =
    PortHelp { in_use: "another program uses this port: stop it, or change --port", other: "see --bind and --port" };
