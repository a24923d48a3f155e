//! Decides whether a run detects a flaw, and aggregates each flaw's results.

use ::plan::Flaw;
use outcome::{RunRecord, Verdict};
use serde::{Deserialize, Serialize};

/// The stored result of a finished run.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Run {
    /// A hash of the plan and the build.
    pub key: String,
    /// Wall time in seconds.
    pub seconds: f64,
    pub verdict: Verdict,
    /// The oracle and signature of each unexpected violation, in order.
    pub findings: Vec<(String, String)>,
}

results::impl_json!(Run);

impl Run {
    pub fn of(key: String, record: &RunRecord) -> Run {
        Run { key, seconds: record.wall_seconds, verdict: record.verdict, findings: findings(record) }
    }
}

/// The oracle and signature of each unexpected violation, in order.
pub fn findings(record: &RunRecord) -> Vec<(String, String)> {
    let unexpected = record.violations.iter().filter(|violation| !violation.expected);
    unexpected.map(|violation| (violation.oracle.clone(), violation.signature.clone())).collect()
}

/// Whether the catalogue names this oracle, by slug or number, among those that catch the flaw.
fn is_known_oracle(flaw: &Flaw, slug: &str) -> bool {
    let number = ::plan::ORACLES.iter().find(|oracle| oracle.slug == slug).map_or("", |oracle| oracle.number);
    flaw.caught_by.split(", ").any(|name| name == slug || (name == number && !number.is_empty()))
}

/// The violation that revealed a flaw.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Catch {
    /// Whether the catalogue lists the oracle for this flaw.
    pub by_known_oracle: bool,
    /// The oracle's slug.
    pub oracle: String,
    /// The violation's signature.
    pub signature: String,
}

impl Catch {
    /// Picks the first finding of an oracle known to catch the flaw, or else the first of any oracle.
    pub fn among(flaw: &Flaw, findings: &[(String, String)]) -> Option<Catch> {
        let known = findings.iter().find(|(oracle, _)| is_known_oracle(flaw, oracle));
        let (oracle, signature) = known.or(findings.first())?;
        Some(Catch { by_known_oracle: known.is_some(), oracle: oracle.clone(), signature: signature.clone() })
    }
}

/// The result of the chaos set over one range of seeds.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct RangeScore {
    /// The range, such as `0..200`.
    pub seeds: String,
    /// The number of runs up to and including the detection, or of all runs if there was none.
    pub runs: u64,
    /// The total wall time of those runs in seconds, on one core each.
    pub core_seconds: f64,
    /// Runs that do not count, because the same plan also fails without the flaw.
    pub discounted: u64,
    pub found: Option<Detection>,
}

/// The first run of a range that reveals the flaw.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Detection {
    /// The scenario's name.
    pub scenario: String,
    pub seed: u64,
    pub catch: Catch,
    /// The failing plan, kept for shrinking.
    #[serde(skip)]
    pub plan: ::plan::Plan,
}

/// The result of shrinking a detection.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Shrunk {
    /// A hash of the plan, the signature, the attempt limit and the build.
    pub key: String,
    /// The number of faults that remain.
    pub faults: usize,
    /// The kinds of those faults.
    pub kinds: Vec<String>,
}

results::impl_json!(Shrunk);

/// All results of one flaw.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Score {
    /// Always `flaw`.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// The flaw's name.
    pub flaw: &'static str,
    /// The flaw's number in the catalogue.
    pub number: u32,
    /// (Seeds that found the flaw, seeds run) of the directed scenario. `None` if the flaw has no such scenario.
    pub directed: Option<(u64, u64)>,
    /// (Seeds that passed, seeds run) of the directed scenario without the flaw.
    pub control: Option<(u64, u64)>,
    /// The results of the chaos set, one per range of seeds.
    pub ranges: Vec<RangeScore>,
    /// The first detection, shrunk.
    pub shrunk: Option<Shrunk>,
}

impl Score {
    /// Returns the detection of the first range that has one.
    pub fn first_detection(&self) -> Option<&Detection> {
        self.ranges.iter().find_map(|range| range.found.as_ref())
    }

    /// Counts the ranges with a detection.
    pub fn detections(&self) -> usize {
        self.ranges.iter().filter(|range| range.found.is_some()).count()
    }

    /// Whether the directed scenario finds the flaw under every seed, and passes without it.
    pub fn directed_passes(&self) -> bool {
        let all = |part: Option<(u64, u64)>| part.is_none_or(|(passed, total)| passed == total);
        all(self.directed) && all(self.control)
    }

    /// Returns the median, minimum and maximum of a metric over the ranges. A range without a detection sorts last and
    /// yields `None`.
    pub fn over_ranges(&self, metric: impl Fn(&RangeScore) -> f64) -> [Option<f64>; 3] {
        let mut values: Vec<f64> =
            self.ranges.iter().map(|range| if range.found.is_some() { metric(range) } else { f64::INFINITY }).collect();
        values.sort_by(f64::total_cmp);
        let at = |index: usize| values.get(index).copied().filter(|value| value.is_finite());
        [at(values.len() / 2), at(0), at(values.len().saturating_sub(1))]
    }
}

#[cfg(test)]
pub mod tests {
    use super::*;
    use crate::examples::plan;

    /// A run with these findings.
    pub fn run(findings: &[(&str, &str)]) -> Run {
        let findings = findings.iter().map(|(oracle, signature)| ((*oracle).into(), (*signature).into())).collect();
        Run { key: String::new(), seconds: 1.0, verdict: Verdict::Fail, findings }
    }

    /// Builds a score whose ranges detect the flaw after the given numbers of runs. `None` is a miss.
    pub fn score(runs: &[Option<u64>]) -> Score {
        let range = |runs: &Option<u64>| RangeScore {
            seeds: "0..9".into(),
            runs: runs.unwrap_or(27),
            core_seconds: 1.5,
            discounted: 0,
            found: runs.map(|runs| Detection {
                scenario: "storage".into(),
                seed: runs,
                catch: Catch { by_known_oracle: true, oracle: "recovery".into(), signature: "recovery/x".into() },
                plan: plan(),
            }),
        };
        Score {
            kind: "flaw",
            flaw: "no-dir-fsync",
            number: 28,
            directed: Some((3, 3)),
            control: Some((3, 3)),
            ranges: runs.iter().map(range).collect(),
            shrunk: Some(Shrunk { key: String::new(), faults: 1, kinds: vec!["power-loss".into()] }),
        }
    }

    #[test]
    fn a_known_oracle_is_preferred_over_other_findings() {
        let flaw = ::plan::flaw("hw-truncation-loss").expect("the flaw is in the catalogue");
        let caught = |findings: &[(&str, &str)]| {
            Catch::among(flaw, &run(findings).findings).map(|it| (it.by_known_oracle, it.oracle))
        };
        assert_eq!(caught(&[]), None);
        assert_eq!(
            caught(&[("liveness", "liveness/x")]),
            Some((false, "liveness".into())),
            "any other oracle also counts"
        );
        let both = [("liveness", "liveness/x"), ("committed-durability", "committed-durability/x")];
        assert_eq!(caught(&both), Some((true, "committed-durability".into())), "the catalogue lists this oracle as O1");
        assert_eq!(caught(&[("lost-write", "lost-write/x")]), Some((true, "lost-write".into())));
    }

    #[test]
    fn a_range_without_a_detection_sorts_last() {
        let runs = |score: &Score| score.over_ranges(|range| range.runs as f64);
        assert_eq!(runs(&score(&[Some(5), Some(1), Some(3)])), [Some(3.0), Some(1.0), Some(5.0)]);
        assert_eq!(runs(&score(&[Some(5), None, Some(3)])), [Some(5.0), Some(3.0), None]);
        assert_eq!(runs(&score(&[None, None, Some(3)])), [None, Some(3.0), None]);
        assert_eq!(score(&[None, Some(2), Some(3)]).first_detection().map(|it| it.seed), Some(2));
    }
}
