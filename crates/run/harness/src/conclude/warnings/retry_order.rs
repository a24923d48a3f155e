//! Warns about records that retries have stored out of order.

use super::{Plan, Recording, Subject, Warning};

pub(super) fn check(_: &Plan, _: Subject<'_>, Recording { results, .. }: &Recording) -> Vec<Warning> {
    // A scenario that names `out-of-order` has a violation instead.
    if results.findings.iter().any(|it| it.signature == "out-of-order/retried") {
        return Vec::new();
    }
    let help = "To fail such a run, write always = [\"default\", \"out-of-order\"] in [expect]";
    let reordered = results.tally.describe_retry_order().into_iter();
    reordered.map(|(source, text)| Warning::new("retry-order", source.as_str(), format!("{text}. {help}"))).collect()
}
