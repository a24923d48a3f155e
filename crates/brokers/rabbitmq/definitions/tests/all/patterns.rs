//! Tests the patterns of policies.

use odradek_rabbitmq_definitions::Pattern;

#[test]
fn patterns_match_as_regular_expressions() {
    for (pattern, matching, other) in [
        ("mail", "e-mails", "mai"),
        (r"^ha\.", "ha.q", "haq"),
        ("^a$|^b$", "b", "ab"),
        ("^.$", "é", ""),
        (r"^(a|b)\d{2}[xy]$", "b17x", "b1x"),
        (r"^(?!(amq|tmp)\.).*", "amqp", "tmp.1"),
        (r"^(?![)]|a)(b|c)", "c", "a"),
        ("^((?!dead).)*$", "mail", "mail.dead"),
        (r"\<a", "<a", "a"),
    ] {
        let pattern = Pattern::parse(pattern).unwrap();
        assert!(pattern.matches(matching) && !pattern.matches(other), "{pattern:?}");
    }
    assert!(Pattern::parse("").unwrap().matches("any"));
}

#[test]
fn invalid_or_unsupported_syntax_is_an_error() {
    for (pattern, character) in
        [(r".*(?<!\.dlq)$", '('), ("^(?!a)b|c", '('), ("a[b", '['), (r"(a)\1", '\\'), ("*", '*')]
    {
        assert_eq!(Pattern::parse(pattern).unwrap_err().character, character, "{pattern}");
    }
}

#[test]
fn a_pattern_beyond_a_limit_is_refused_with_that_limit() {
    for (pattern, error) in [
        ("(a{500}){500}".into(), "the limit is 64 KiB once compiled"),
        (format!("(a{{999}}){{999}}{}", "b".repeat(250)), "the limit is 64 KiB once compiled"),
        ("^(?!(a{500}){500})".into(), "the limit is 64 KiB once compiled"),
        (format!("^{}$", "a".repeat(2047)), "the pattern has 2049 bytes, and the limit is 2048"),
        ("(a)".repeat(51), "has more than 50 groups"),
    ] {
        let found = Pattern::parse(&pattern).unwrap_err().to_string();
        assert!(found.contains(error), "{found}");
    }
    for pattern in ["^.{1,255}$".into(), "(a)".repeat(50), ["queue-name"; 100].join("|")] {
        assert!(Pattern::parse(&pattern).is_ok(), "{pattern}");
    }
}
