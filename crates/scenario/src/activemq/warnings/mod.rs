//! Warns about input that ActiveMQ accepts, but that probably does not do what its author expects.

mod faults;
mod services;

pub(crate) use self::faults::check as check_faults;
pub(crate) use self::services::check as check_settings;
