//! Finds checks that could not have failed, because no service reported their labels.

use std::collections::BTreeSet;

/// The labels that one check has looked up.
#[derive(Debug, Default)]
pub struct UsedLabels {
    /// At least one of these must occur.
    pub read: BTreeSet<String>,
    /// Each of these must occur.
    pub required: BTreeSet<String>,
}

impl UsedLabels {
    /// Describes why the check has tested nothing if only the labels in `reported` occur.
    pub fn describe_vacuity(&self, check: &str, reported: &BTreeSet<&str>) -> Option<String> {
        let is_missing = |label: &&String| !reported.contains(label.as_str());
        let labels = if self.read.iter().all(|label| is_missing(&label)) { &self.read } else { &self.required };
        let missing: Vec<String> = labels.iter().filter(is_missing).map(|label| format!("`{label}`")).collect();
        let help = match self.required.is_empty() {
            true => "\nhelp: to check that a label never occurs, search `Facts::all`",
            false => "",
        };
        let (missing, reported) = (missing.join(" or "), describe_reported(reported));
        (!missing.is_empty())
            .then(|| format!("the check \"{check}\" tested nothing: no service reported {missing}; {reported}{help}"))
    }
}

/// Lists the labels that occurred.
pub fn describe_reported(reported: &BTreeSet<&str>) -> String {
    let labels: Vec<String> = reported.iter().map(|label| format!("`{label}`")).collect();
    match labels.is_empty() {
        true => "`odradek::did` was never called".to_owned(),
        false => format!("the reported labels are {}", labels.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_vacuous(read: &[&str], required: &[&str]) -> bool {
        let set = |labels: &[&str]| labels.iter().map(|label| (*label).to_owned()).collect();
        UsedLabels { read: set(read), required: set(required) }.describe_vacuity("it", &["paid"].into()).is_some()
    }

    #[test]
    fn a_check_needs_all_required_labels_and_one_of_those_that_it_reads() {
        assert!(is_vacuous(&["payed"], &[]) && is_vacuous(&["paid", "snet"], &["snet"]));
        assert!(!is_vacuous(&["paid", "refunded"], &[]) && !is_vacuous(&["paid"], &["paid"]) && !is_vacuous(&[], &[]));
    }
}
