//! Reads and saves the output of `odradek likelihood --json`, which shows when a failure became likely. It is stored
//! next to the trace.

use std::path::{Path, PathBuf};

use serde::Deserialize;

const FILE: &str = "likelihood.json";

/// The probability of a failure over time, with and without later faults.
#[derive(Clone, PartialEq, Debug, Deserialize)]
pub struct Likelihood {
    /// The signature of the violation.
    pub signature: String,
    /// The number of reruns behind each point of a curve.
    pub tails: u64,
    /// The points of both curves.
    pub points: Vec<LikelyPoint>,
    /// The largest increases of the curves.
    pub jumps: Vec<LikelyJump>,
}

/// The probability of the failure if everything after one instant is randomized again.
#[derive(Clone, Copy, PartialEq, Debug, Deserialize)]
pub struct LikelyPoint {
    /// The instant, ns since the start of the run.
    pub at_ns: u64,
    /// The fraction of runs that fail if later faults begin as planned.
    pub with_later_faults: f64,
    /// The fraction of runs that fail if no further fault begins.
    pub without_later_faults: f64,
}

/// The largest increase of a curve.
#[derive(Clone, PartialEq, Debug, Deserialize)]
pub struct LikelyJump {
    /// The instant before the increase, in ns since the start of the run.
    pub from_ns: u64,
    /// The instant after the increase, in ns since the start of the run.
    pub to_ns: u64,
    /// The fraction of failing runs at `from_ns`.
    pub before: f64,
    /// The fraction of failing runs at `to_ns`.
    pub after: f64,
    /// Faults that began or ended in between.
    pub faults: Vec<String>,
}

impl Likelihood {
    /// Parses the program's output. Returns `None` for any other type or schema version.
    pub fn read(text: &str) -> Option<Likelihood> {
        let object: serde_json::Value = serde_json::from_str(text).ok()?;
        let is_known = object["type"] == "likelihood" && object["schema"] == 1;
        is_known.then(|| serde_json::from_value(object).ok()).flatten()
    }

    /// Loads the result saved next to a trace.
    pub fn beside(trace: &Path) -> Option<Likelihood> {
        Likelihood::read(&std::fs::read_to_string(file_path(trace)).ok()?)
    }

    /// Saves the program's output next to a trace.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn keep(trace: &Path, text: &str) -> Result<(), String> {
        let file = file_path(trace);
        std::fs::write(&file, text).map_err(|error| format!("{}: {error}", file.display()))
    }
}

fn file_path(trace: &Path) -> PathBuf {
    trace.with_file_name(FILE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_of_another_type_or_schema_is_rejected() {
        let output = |schema: u32| {
            format!(
                r#"{{"type":"likelihood","schema":{schema},"signature":"lost-write","tails":8,"points":[{{"at_ns":5,"with_later_faults":0.5,"without_later_faults":0.25}}],"jumps":[],"more":1}}"#
            )
        };
        assert_eq!(Likelihood::read(&output(1)).unwrap().points[0].with_later_faults, 0.5);
        assert_eq!(Likelihood::read(&output(2)), None);
        assert_eq!(Likelihood::read(r#"{"type":"run","seed":1}"#), None);
        assert_eq!(Likelihood::read("{"), None);
    }
}
