//! Defines the result of a run as data: its checks, its verdict and its counts. Readers of results need no simulator.

mod callers;
pub mod causes;
mod checks;
mod flows;
pub mod guarantees;
pub mod inputs;
mod measures;
pub mod remedies;
mod run;
mod services;
mod stored;
mod warning;

pub use self::callers::CallerRecord;
pub use self::checks::{CheckKind, CheckRecord, CheckResult, Checks, Conclusion, declared_checks, open_entries};
pub use self::flows::{Behaviour, FlowHarm, FlowRecord, OutputShape};
pub use self::measures::Measures;
pub use self::run::{
    ErrorRecord, ExemptionRecord, FateRecord, GroupRecord, OracleRecord, OriginalRecord, Percentiles, Records,
    RunRecord, Verdict, ViolationRecord,
};
pub use self::services::{Activity, ServiceRow};
pub use self::stored::headline_of;
pub use self::warning::Warning;
