//! The sabotage test: adds one harm to a passing scenario, whose run must then fail and name that harm.
//!
//! By default a sample runs. `ODRADEK_ALL_SEEDS` runs every combination under several seeds.

mod allowances;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod commands;
mod consumers;
mod harm;
mod scenarios;
