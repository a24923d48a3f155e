//! Variants with tables of their own, on other systems, and as the default.

use odradek_scenario::{Options, Scenario};
use plan::{Plan, ScenarioError, System};

use crate::support::overrides;

const FILE: &str = r#"schema = 1
name = "both"
intent = "One service on two systems."
cluster = { brokers = 3 }
producer = [{ name = "shop", rate = "5/s" }]
fault = [{ id = "crash", at = "1s", kind = "crash", node = "broker-1" }]

[[variant]]
name = "kafka"
cluster = { zookeepers = 1 }
topic = [{ name = "mail" }]
producer = [{ name = "shop", topic = "mail" }]

[[variant]]
name = "rabbitmq"
cluster = { system = "rabbitmq" }
queue = [{ name = "mail" }]
producer = [{ name = "late", queue = "mail", rate = "1/s" }, { name = "shop", queue = "mail" }]
fault = [{ id = "crash", node = "broker-2" }]
"#;

fn parse(text: &str, variant: Option<&str>, set: &[&str]) -> Result<Scenario, ScenarioError> {
    Scenario::parse("f.toml", text, &Options { variant: variant.map(str::to_owned), ..overrides(set) })
}

fn plan(text: &str, variant: Option<&str>, set: &[&str]) -> Plan {
    parse(text, variant, set).and_then(|it| it.resolve(1, None)).unwrap_or_else(|error| panic!("{error}"))
}

fn with_default() -> String {
    FILE.replace("name = \"kafka\"\n", "name = \"kafka\"\ndefault = true\n")
}

/// The errors as `LINE:COLUMN: message`.
fn errors(text: &str, variant: Option<&str>, set: &[&str]) -> Vec<String> {
    let error = parse(text, variant, set).expect_err("the scenario is invalid");
    error.diagnostics.iter().map(|it| format!("{}:{}: {}", it.line, it.column, it.message)).collect()
}

#[test]
fn a_variants_tables_are_merged_by_key_and_by_name_and_new_elements_come_last() {
    let [kafka, rabbitmq] = ["kafka", "rabbitmq"].map(|variant| plan(FILE, Some(variant), &[]));
    assert_eq!((kafka.system(), kafka.machines().brokers, kafka.producers.len()), (System::Kafka, 3, 1));
    assert_eq!((rabbitmq.system(), rabbitmq.machines().brokers, rabbitmq.topics().len()), (System::RabbitMq, 3, 0));
    assert_eq!(rabbitmq.clients().collect::<Vec<_>>(), [("shop", 1), ("late", 1)]);
    assert_eq!(rabbitmq.producers[0].rate, kafka.producers[0].rate);
    let targets = [&kafka, &rabbitmq].map(|plan| plan.faults[0].kind.selectors().0.to_string());
    assert_eq!(targets, ["broker-1", "broker-2"]);
    assert_eq!(
        odradek_scenario::parse_plan("plan.toml", &rabbitmq.to_toml()).expect("a plan that was written"),
        rabbitmq
    );
}

#[test]
fn without_a_variant_such_a_file_lists_its_systems_and_has_no_plan() {
    let scenario = parse(FILE, None, &[]).expect("each variant is valid");
    assert_eq!(scenario.variant_systems(), [("kafka".into(), System::Kafka), ("rabbitmq".into(), System::RabbitMq)]);
    assert!(scenario.compares_systems() && scenario.needs_variant());
    assert!(scenario.resolve(1, None).unwrap_err().to_string().contains("choose one of kafka, rabbitmq"));
}

#[test]
fn a_shared_key_that_one_system_lacks_is_an_error_with_its_position_and_the_variant() {
    let text = FILE.replace("rate = \"5/s\"", "rate = \"5/s\", transaction = 2");
    assert_eq!(errors(&text, None, &[]), ["5:44: unknown key `transaction` in [[producer]] (variant `rabbitmq`)"]);
}

#[test]
fn a_table_of_another_system_a_misspelled_table_and_a_repeated_name_are_errors() {
    let with = |line: &str| errors(&format!("{FILE}{line}\n"), None, &[]);
    assert_eq!(with("topic = []"), ["20:1: unknown key `topic` in the scenario (variant `rabbitmq`)"]);
    assert!(with("netwrok = {}")[0].starts_with("20:1: unknown key `netwrok` in [[variant]]"));
    let repeated = FILE.replace("\"late\"", "\"shop\"");
    assert!(errors(&repeated, None, &[]).iter().any(|it| it.starts_with("18:") && it.contains("`shop`")));
}

#[test]
fn an_unknown_variant_is_the_only_error() {
    assert_eq!(errors(FILE, Some("rabbit"), &[]), ["0:0: unknown variant `rabbit`"]);
}

#[test]
fn the_default_variant_applies_unnamed_and_set_is_checked_only_against_it() {
    let (text, set) = (with_default(), ["topic.mail.partitions=6"]);
    assert_eq!(parse(&text, None, &set).expect("the topic exists").variant(), None);
    assert_eq!(plan(&text, None, &set), plan(FILE, Some("kafka"), &set));
    assert_eq!(errors(&text, Some("rabbitmq"), &set), ["0:0: the scenario has no [[topic]] (variant `rabbitmq`)"]);
    let broken = text.replace("broker-2", "broker-9");
    assert!(errors(&broken, None, &[])[0].ends_with("(variant `rabbitmq`)"), "the others are still checked");
}

#[test]
fn a_second_default_and_a_default_from_the_command_line_are_errors() {
    let text = with_default();
    assert_eq!(errors(&format!("{text}default = true\n"), None, &[]), ["21:11: only one variant can be the default"]);
    assert_eq!(errors(&text, None, &["variant.kafka.default=false"]), ["0:0: `default` can be set only in the file"]);
}

#[test]
fn drawn_settings_reach_the_tables_of_a_variant() {
    let chaos = "topic = [{ name = \"mail\" }]\nchaos = { vary = { \"topic.mail.partitions\" = \"4..4\" } }";
    let text = FILE.replace("topic = [{ name = \"mail\" }]", chaos);
    assert_eq!(plan(&text, Some("kafka"), &[]).topics()[0].partitions, 4);
}
