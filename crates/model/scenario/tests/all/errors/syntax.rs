//! Errors in the form of a file: TOML syntax, keys, types and units, and how errors are reported.

use odradek_scenario::Scenario;

use super::{VALID_SCENARIO, assert_error, errors, summarize};

#[test]
fn the_base_scenario_parses() {
    Scenario::parse("f.toml", VALID_SCENARIO, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn an_unknown_key_is_an_error_with_a_suggestion() {
    assert_error(
        "replication = 3\n",
        "replicaton = 3\nreplication = 3\n",
        "13:1: unknown key `replicaton` in [[topic]] [did you mean `replication`?]",
    );
    assert_error(
        "partitions = 3",
        "partition = 3",
        "12:1: unknown key `partition` in [[topic]] [did you mean `partitions`?]",
    );
    assert_error(
        "zookeepers = 3",
        "zookeepers = 3\nzookeper = 3",
        "8:1: unknown key `zookeper` in [cluster] [did you mean `zookeepers`?]",
    );
    assert_error("[expect]", "[expects]", "40:2: unknown key `expects` in the scenario [did you mean `expect`?]");
    assert_error("id = \"cut\"", "idd = \"cut\"", "33:1: unknown key `idd` in [[fault]] [did you mean `id`?]");
}

#[test]
fn a_parameter_of_another_kind_of_fault_is_answered_with_the_keys_of_this_kind() {
    let text = VALID_SCENARIO
        .replace("[expect]", "[[fault]]\nat = \"1s\"\nkind = \"crash\"\nnode = \"broker-1\"\nfor = \"1s\"\n[expect]");
    let found: Vec<String> = errors(&text).diagnostics.iter().map(summarize).collect();
    assert!(matches!(found.as_slice(), [only] if only.contains("down") && !only.contains("belongs in")), "{found:#?}");
}

#[test]
fn a_missing_key_is_reported_by_name() {
    assert_error(
        "rate = \"20/s\"\n",
        "",
        "16:1: `rate` is missing in [[producer]] (a rate with a unit (/s, /m or /h))",
    );
    assert_error("schema = 1\n", "", "1:1: `schema` is missing in the scenario (a whole number)");
    assert_error(
        "from = \"leader(orders/0)\"\n",
        "",
        "32:1: `from` is missing: partition needs a selector, or a list of them [The nodes on one side.]",
    );
    assert_error(
        "at = \"5s\"\n",
        "",
        "32:1: `at` or `when` is missing [at = \"5s\" (from the start of chaos), or when = \"isr(orders/0) == 1\"]",
    );
}

#[test]
fn a_wrong_type_says_what_is_expected() {
    assert_error("brokers = 3", "brokers = \"3\"", "6:11: expected a whole number, not a text");
    assert_error("brokers = 3", "brokers = -3", "6:11: this number cannot be negative");
    assert_error("topics = [\"orders\"]", "topics = \"orders\"", "25:10: expected a list in brackets, not a text");
    assert_error("[phases]", "[[phases]]", "27:1: [phases] must be a table, not a list");
    assert_error(
        "min.insync.replicas = 2",
        "min.insync.replicas = \"2\"",
        "14:34: `min.insync.replicas` must be a whole number, not a text",
    );
    assert_error("acks = \"all\"", "acks = true", "21:19: `acks` must be one of all, 1, 0, not true or false");
}

#[test]
fn a_missing_unit_says_which_units_there_are() {
    assert_error("for = \"20s\"", "for = \"20\"", "35:7: `20` has no unit [a duration takes ns, us, ms, s, m, h or d]");
    assert_error(
        "for = \"20s\"",
        "for = 20",
        "35:7: expected a duration with a unit (ns, us, ms, s, m, h or d), not a whole number [write for example \"10s\"]",
    );
    assert_error("\"20/s\"", "\"20\"", "19:8: `20` has no unit [a rate takes /s, /m or /h]");
    assert_error("\"100B\"", "\"100\"", "20:9: `100` has no unit [a size takes B, kB, KiB, MB, MiB, GB or GiB]");
    assert_error(
        "\"100B\"",
        "\"100kg\"",
        "20:9: `kg` is not a unit of a size [a size takes B, kB, KiB, MB, MiB, GB or GiB]",
    );
    assert_error("\"10s\" }", "\"10\" }", "8:38: `10` has no unit [a duration takes ns, us, ms, s, m, h or d]");
    assert_error("\"10s\" }", "\"10us\" }", "8:38: `10us` must be a whole number of milliseconds");
}

#[test]
fn a_misplaced_key_gets_help_that_names_the_right_table() {
    assert_error(
        "{ min.insync.replicas = 2 }",
        "{ log.retention.ms = 2 }",
        "14:12: unknown topic setting `log.retention.ms` [that is the broker setting; the topic setting is `retention.ms`]",
    );
    assert_error(
        "{ replica.lag.time.max.ms = \"10s\" }",
        "{ retention.ms = 2 }",
        "8:12: unknown cluster setting `retention.ms` [brokers call it `log.retention.ms`; `retention.ms` belongs in the `config` of [[topic]]]",
    );
    assert_error(
        "{ replica.lag.time.max.ms = \"10s\" }",
        "{ acks = \"all\" }",
        "8:12: unknown cluster setting `acks` [it belongs in the `config` of [[producer]]]",
    );
    assert_error(
        "replication = 3",
        "replication = 3\nmin.insync.replicas = 2",
        "14:1: unknown key `min` in [[topic]] [it is a setting: write it in the table's `config`, as in config = { min.insync.replicas = ... }]",
    );
    assert_error(
        "rate = \"20/s\"",
        "rate = \"20/s\"\nreplica.lag.time.max.ms = 2",
        "20:1: unknown key `replica` in [[producer]] [it belongs in the `config` of [cluster]]",
    );
    assert_error(
        "{ min.insync.replicas = 2 }",
        "{ partitions = 2 }",
        "14:12: unknown topic setting `partitions` [it is not a Kafka setting: write `partitions` beside `config`, not in it]",
    );
    assert_error(
        "zookeepers = 3",
        "zookeepers = 3\nrack = \"b\"",
        "8:1: unknown key `rack` in [cluster] [`rack` belongs in [[cluster.broker]]]",
    );
}

#[test]
fn another_schema_version_is_the_only_error_reported() {
    assert_error(
        "schema = 1",
        "schema = 2\nnew_in_2 = true",
        "1:10: this file has schema 2, and this build reads schema 1",
    );
}

#[test]
fn all_errors_are_reported_at_once_in_the_order_of_the_file() {
    let text = VALID_SCENARIO
        .replace("brokers = 3", "brokers = 2")
        .replace("rate = \"20/s\"", "rate = \"20\"")
        .replace("leader(orders/0)", "leader(orders/9)")
        .replace("[expect]", "[expect]\nallwed = 1");
    let lines: Vec<usize> = errors(&text).diagnostics.iter().map(|diagnostic| diagnostic.line).collect();
    assert_eq!(lines, [13, 19, 37, 41]);
}

#[test]
fn each_syntax_error_is_reported_with_its_line() {
    let error = errors("schema = 1\nname = \"unclosed\nintent = 3 4\n");
    let lines: Vec<usize> = error.diagnostics.iter().map(|diagnostic| diagnostic.line).collect();
    assert_eq!(lines, [2, 3], "{error}");
}

#[test]
fn an_error_shows_its_line_a_caret_and_help() {
    let text = VALID_SCENARIO.replace("partitions = 3", "partition = 3");
    let expected = "f.toml:12:1: unknown key `partition` in [[topic]]\n\
                    12 | partition = 3\n   | ^^^^^^^^^\n\
                    help: did you mean `partitions`?";
    assert_eq!(errors(&text).to_string(), expected);
}
