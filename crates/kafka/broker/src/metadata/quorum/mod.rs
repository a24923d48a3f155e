//! Metadata in a log of its own, with a quorum of controllers, as in Kafka since version 4 (KRaft).
//!
//! [`journal`] is a node's replica of the log; [`elections`], [`follow`] and [`answers`] are its part in the quorum, decided by crate
//! `quorum`. [`serving`] is what others read of the log, [`snapshot`] what takes the place of its beginning. [`image`] is the cluster that
//! the log describes, [`election`] decides about one partition. [`controller`] writes the log while its node leads.
//!
//! A broker follows the log as well: [`member`] is what its parts share, [`registration`] keeps it known to the controller, [`apply`]
//! carries out what the log says, [`isr`] asks for other ISRs and [`directories`] names lost replicas ([`whereabouts`]), over a [`way`] to the active
//! controller.

pub mod answers;
pub mod apply;
pub mod controller;
pub mod directories;
mod election;
pub mod elections;
pub mod follow;
pub mod image;
pub mod isr;
pub mod journal;
pub mod member;
mod publish;
mod records;
pub mod registration;
pub mod serving;
pub mod snapshot;
pub mod stopped;
mod stored;
mod way;
pub mod whereabouts;
