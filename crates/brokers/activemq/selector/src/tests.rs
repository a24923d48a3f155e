use crate::{MAX_DEPTH, MAX_LENGTH, Selector, Value};

fn property(name: &str) -> Value {
    match name {
        "n" => Value::Integer(7),
        "price" => Value::Float(2.5),
        "region" => Value::Text("eu_west's".into()),
        "urgent" => Value::Bool(true),
        _ => Value::Null,
    }
}

fn assert_all_give(expected: Option<bool>, texts: &[&str]) {
    for text in texts {
        assert_eq!(Selector::parse(text).unwrap().evaluate(&property), expected, "{text}");
    }
}

#[test]
fn satisfied_conditions_are_true() {
    assert_all_give(Some(true), &["n = 7.0", "n = 07 and n = 0x7 AND n = 7L", "price = 25e-1", "urgent", "n <> 'x'"]);
    assert_all_give(Some(true), &["1 + n * 2 = 15", "n / 2 = 3.5", "n % 4 = 3", "-n < -price", "n - 1 - 1 = 5"]);
    assert_all_give(Some(true), &["n BETWEEN 7 AND 8 AND urgent", "n NOT BETWEEN 1 AND 6", "'a' + 'b' = 'ab'"]);
    assert_all_give(Some(true), &["region IN ('us', 'eu_west''s')", "region NOT IN ('us')", "n IS NOT NULL"]);
    assert_all_give(Some(true), &["x IS NULL", "x = 1 OR urgent", "TRUE OR FALSE AND FALSE", "NOT (x = 1 AND FALSE)"]);
}

#[test]
fn different_types_and_failed_conditions_are_false() {
    assert_all_give(Some(false), &["n = '7'", "region > 1", "n LIKE '7'", "n", "x = 1 AND n < 7", "n = x"]);
}

#[test]
fn missing_properties_make_a_condition_and_its_negation_unknown() {
    assert_all_give(None, &["x = 1", "x <> 1", "NOT (x = 1)", "NOT x", "N = 7", "x + 1 > 0", "x NOT LIKE 'a'"]);
    assert_all_give(None, &["x NOT IN ('a')", "x NOT BETWEEN 1 AND 2", "x = 1 AND urgent", "x = 1 OR n = 8"]);
}

#[test]
fn not_binds_tighter_than_a_comparison_as_in_activemq() {
    assert_all_give(Some(false), &["NOT n = 8"]);
    assert_all_give(Some(true), &["NOT (n = 8)"]);
}

#[test]
fn like_matches_the_whole_string_with_wildcards_and_escapes() {
    assert_all_give(Some(true), &["region LIKE 'e%s%s'", "region LIKE '_u!_%' ESCAPE '!'", "'' LIKE '%%'"]);
    assert_all_give(Some(false), &["region LIKE 'eu'", "region LIKE 'e!_%' ESCAPE '!'", "region LIKE '%t'"]);
}

#[test]
fn errors_give_the_position_in_characters() {
    for (text, position, problem) in [
        ("", 0, "expected a property"),
        ("a = 'é' AND b = 'x", 16, "closing quote"),
        ("a != 1", 2, "<>"),
        ("a = 1 b", 6, "expected an operator"),
        ("(a = 1", 6, "expected `)`"),
        ("a AND 1 + 1", 6, "expected a condition"),
        ("a > 'x'", 4, "only be compared"),
        ("a = NULL", 4, "IS NULL"),
        ("a = 99999999999999999999", 4, "64 bits"),
        ("a LIKE 'x' ESCAPE 'ab'", 18, "one character"),
        ("SPLIT('a', b)", 0, "not modelled"),
        ("REGEX('(?=a)', b)", 6, "not modelled"),
    ] {
        let error = Selector::parse(text).unwrap_err();
        assert!(error.position == position && error.problem.contains(problem), "{text}: {error}");
    }
}

#[test]
fn long_and_deep_selectors_are_refused_but_long_chains_of_or_are_not() {
    let problem = |text: String| Selector::parse(&text).unwrap_err().problem;
    assert!(problem("a".repeat(MAX_LENGTH + 1)).contains("the limit"));
    for text in ["(".repeat(5000), "NOT ".repeat(4000), "1+".repeat(5000), "a=".repeat(5000)] {
        assert!(problem(text).contains(&format!("{MAX_DEPTH} levels")));
    }
    assert_all_give(Some(true), &[&("n = 1 OR ".repeat(1000) + "urgent")]);
}

#[test]
fn random_texts_never_panic_and_negation_inverts_those_that_parse() {
    let words = "n x price region urgent n x 0 1e 9223372036854775807 .5 'a%' ' é ( ) , + - * / % = = <> < >= NOT AND OR IS \
                 NULL LIKE IN BETWEEN ESCAPE";
    let words: Vec<&str> = words.split(' ').collect();
    let mut state = 1_u64;
    let mut below = |bound: usize| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) as usize % bound
    };
    let mut parsed = 0;
    for _ in 0..20_000 {
        let text: String = (0..1 + below(7)).flat_map(|_| [words[below(words.len())], &" "[below(8) / 7..]]).collect();
        match Selector::parse(&text) {
            Ok(selector) => {
                assert_all_give(selector.evaluate(&property).map(|truth| !truth), &[&format!("NOT ({text})")]);
                parsed += 1;
            }
            Err(error) => assert!(error.position <= text.chars().count(), "{text}"),
        }
    }
    assert!(parsed > 500, "{parsed}");
}

#[test]
fn regex_finds_a_part_of_any_value_and_is_false_for_a_missing_one() {
    assert_all_give(Some(true), &["REGEX('w.st', region)", "REGEX('^7$', n) AND NOT REGEX('^w', region)"]);
    assert_all_give(Some(false), &["REGEX('.*', x)"]);
}

#[test]
fn the_prefix_converts_strings_to_the_type_of_the_other_operand() {
    assert_all_give(Some(true), &["convert_string_expressions:n = '7' AND '2.5' = price AND 'TRUE' = urgent"]);
    assert_all_give(Some(false), &["convert_string_expressions:n = '7.0' OR region > 1"]);
}
