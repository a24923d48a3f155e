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
