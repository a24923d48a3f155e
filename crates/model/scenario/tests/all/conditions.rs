//! Parsing, evaluation and printing of conditions.

use std::collections::BTreeMap;

use plan::{Function, Metrics, Target};

/// Fake metrics, keyed by the text of function and target.
struct FakeMetrics(BTreeMap<&'static str, i64>);

impl Metrics for FakeMetrics {
    fn value(&self, function: &Function, target: &Target) -> Option<i64> {
        self.0.get(format!("{}{target}", function.name).as_str()).copied()
    }
    fn partitions(&self, topic: &str) -> Option<u32> {
        (topic == "t").then_some(2)
    }
}

#[test]
fn comparisons_evaluate_against_the_metrics() {
    let metrics = FakeMetrics(BTreeMap::from([
        ("isr(t/0)", 3),
        ("isr(t/1)", 2),
        ("isr(u/0)", 1),
        ("hw(t/0)", 7),
        ("blocked(t)", 30_000_000_001),
        ("sessions", 3),
        ("done(cut)", 1),
    ]));
    for (text, expected) in [
        ("isr(t/0) == 3", Some(true)),
        ("isr(t/0)!=3", Some(false)),
        ("isr(t/*) >= 2", Some(true)),
        ("isr(t/*) == 3", Some(false)),
        ("isr(t/*) > 2", Some(false)),
        ("isr(u/*) == 1", None),
        ("hw(t/1) == 0", None),
        ("hw(t/*) < 7", Some(false)),
        ("hw(t/*) == 7", None),
        ("blocked(t) > 30s", Some(true)),
        ("blocked(t) > 31s", Some(false)),
        ("sessions() <= 3", Some(true)),
        ("sessions < 3", Some(false)),
        ("done(cut)", Some(true)),
        ("done(cut) == false", Some(false)),
    ] {
        assert_evaluates(text, &metrics, expected);
    }
}

/// Asserts the condition's result, and that it round-trips through its text.
fn assert_evaluates(text: &str, metrics: &dyn Metrics, expected: Option<bool>) {
    let condition = odradek_scenario::parse_condition(plan::System::Kafka, text)
        .unwrap_or_else(|problem| panic!("{text}: {problem:?}"));
    assert_eq!(condition.holds(metrics), expected, "{text}");
    assert_eq!(
        odradek_scenario::parse_condition(plan::System::Kafka, &condition.to_string()),
        Ok(condition),
        "{text} round-trips through its text"
    );
}

#[test]
fn boolean_operators_follow_precedence_and_three_valued_logic() {
    let metrics = FakeMetrics(BTreeMap::from([("isr(t/0)", 3), ("lag(mail)", 5), ("sessions", 3)]));
    let (yes, no, unknown) = ("isr(t/0) == 3", "lag(mail) == 0", "hw(t/0) > 0");
    for (text, expected) in [
        (format!("{yes} and {no}"), Some(false)),
        (format!("{yes} or {no}"), Some(true)),
        (format!("not {no}"), Some(true)),
        (format!("not not {no}"), Some(false)),
        (format!("not {no} and {yes}"), Some(true)),
        (format!("{yes} or {yes} and {no}"), Some(true)),
        (format!("({yes} or {yes}) and {no}"), Some(false)),
        (format!("not ({yes} and {no})"), Some(true)),
        (format!("({yes})and({yes})"), Some(true)),
        (format!("(({yes} or {no}) and {yes}) or {unknown}"), Some(true)),
        // An unknown operand makes the result unknown, unless the other operand decides it.
        (unknown.to_owned(), None),
        (format!("not {unknown}"), None),
        (format!("{yes} and {unknown}"), None),
        (format!("{no} and {unknown}"), Some(false)),
        (format!("{yes} or {unknown}"), Some(true)),
        (format!("{no} or {unknown}"), None),
    ] {
        assert_evaluates(&text, &metrics, expected);
    }
}

#[test]
fn a_compound_condition_prints_as_it_was_written() {
    for text in [
        "isr(t/0) == 3 and lag(mail) == 0 or blocked(t) > 30s",
        "isr(t/0) == 3 and (lag(mail) == 0 or not (sessions < 3 and in-sync(t) == 1))",
        "send-failed or not reached(leader-changed) == 0",
        "failed(t) > 0 and refused(t/0, NOT_ENOUGH_REPLICAS) == 0 and failed(t/*, DELIVERY_TIMEOUT) == 0",
    ] {
        assert_eq!(
            odradek_scenario::parse_condition(plan::System::Kafka, text)
                .map(|condition| condition.to_string())
                .as_deref(),
            Ok(text)
        );
    }
}

#[test]
fn truths_reports_the_result_of_each_comparison() {
    let metrics = FakeMetrics(BTreeMap::from([("isr(t/0)", 3), ("lag(mail)", 5)]));
    let condition =
        odradek_scenario::parse_condition(plan::System::Kafka, "isr(t/0) == 3 and not (lag(mail) == 0 or hw(t/0) > 0)")
            .expect("a condition");
    let truths: Vec<(String, Option<bool>)> =
        condition.truths(&metrics).into_iter().map(|(part, truth)| (part.to_string(), truth)).collect();
    let expected = [("isr(t/0) == 3", Some(true)), ("lag(mail) == 0", Some(false)), ("hw(t/0) > 0", None)];
    assert_eq!(truths, expected.map(|(part, truth)| (part.to_owned(), truth)));
}

#[test]
fn a_mark_is_true_once_it_was_reached_and_errors_are_counted_by_name() {
    let metrics = FakeMetrics(BTreeMap::from([
        ("reached(send-failed)", 1),
        ("reached(broker/applies-late)", 0),
        ("failed(t)", 2),
        ("refused(t, NOT_ENOUGH_REPLICAS)", 7),
        ("refused(t/0, NOT_ENOUGH_REPLICAS)", 7),
        ("refused(t/1, NOT_ENOUGH_REPLICAS)", 0),
        ("in-sync", 1),
    ]));
    for (text, expected) in [
        ("send-failed", Some(true)),
        ("not send-failed", Some(false)),
        ("broker/applies-late", Some(false)),
        ("failed(t) > 0", Some(true)),
        ("refused(t, NOT_ENOUGH_REPLICAS) == 7", Some(true)),
        ("refused(t/*, NOT_ENOUGH_REPLICAS) > 0", Some(false)),
        ("in-sync()", Some(true)),
        ("in-sync", Some(true)),
    ] {
        assert_evaluates(text, &metrics, expected);
    }
}

#[test]
fn an_invalid_condition_is_rejected_with_help() {
    for (text, message, help) in [
        ("isr(t/0) == 3 && sessions == 3", "unexpected `&&` in a condition", "write `and`"),
        ("!done(cut)", "unexpected `!` in a condition", "write `not`"),
        ("isr(t/0) == 3 AND sessions == 3", "unexpected `AND` in a condition", "write `and`"),
        ("(isr(t/0) == 3", "a `)` is missing in `(isr(t/0) == 3`", ""),
        ("isr(t/0) == 3)", "unexpected `)` in `isr(t/0) == 3)`", ""),
        ("isr(t/0) == 3 and", "a name is missing here", ""),
        ("send-faild", "unknown function or mark `send-faild`", "did you mean `send-failed`?"),
        ("in-sync(t, u)", "`in-sync` takes one argument, or none", "write for example `in-sync()`"),
    ] {
        let problem = odradek_scenario::parse_condition(plan::System::Kafka, text).expect_err(text);
        assert_eq!((problem.message.as_str(), problem.help.as_deref().unwrap_or_default()), (message, help));
    }
}
