//! Maps the results of checks to JUnit's terms, in the same way for every command.

use outcome::{Checks, Conclusion};
use quick_junit::{NonSuccessKind, Property, TestCaseStatus};
use state::{one_line, printable};

/// Returns the status of a case. An incomplete one is a failure of the type `incomplete`, or skipped if that is allowed.
pub fn status(
    conclusion: Conclusion,
    allows_incomplete: bool,
    message: &str,
    failure_type: &str,
    body: &str,
) -> TestCaseStatus {
    let (mut status, failure_type) = match conclusion {
        Conclusion::Pass => return TestCaseStatus::success(),
        Conclusion::Incomplete if allows_incomplete => (TestCaseStatus::skipped(), "incomplete"),
        Conclusion::Incomplete => (TestCaseStatus::non_success(NonSuccessKind::Failure), "incomplete"),
        Conclusion::Fail => (TestCaseStatus::non_success(NonSuccessKind::Failure), failure_type),
        _ => (TestCaseStatus::non_success(NonSuccessKind::Error), failure_type),
    };
    status.set_message(one_line(message)).set_type(one_line(failure_type)).set_description(printable(body));
    status
}

/// Returns a property for each check, with its result as the value.
pub fn properties(checks: &Checks) -> impl Iterator<Item = Property> {
    checks.for_display().map(|check| Property::new(one_line(&check.name()), one_line(&check.describe_result())))
}
