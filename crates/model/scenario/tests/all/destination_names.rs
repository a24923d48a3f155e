//! The names of topics, queues and exchanges, which follow the rules of each broker.

use odradek_scenario::{Options, Scenario};
use plan::write::text;
use plan::{Condition, ScenarioError, Selector, System, quote_name};

use crate::support::{assert_round_trips, summarize};

/// Names that both queue brokers accept.
const NAMES: [&str; 8] =
    ["shop/orders", "new orders", "it's", "a\"b\\c#d", "x AND (y)", "заказы+1%20$", "../{id}=[0]", "a://b"];

/// A scenario that has the queue in a table, two services, a selector, a condition and drawn faults.
fn parse(system: &str, name: &str) -> Result<Scenario, ScenarioError> {
    let (queue, quoted) = (text(name), quote_name(name));
    let (leader, never) = (text(&format!("leader({quoted})")), text(&format!("blocked({quoted}) > 30s")));
    let scenario = format!(
        r#"schema = 1
        name = "s"
        intent = "A test."
        cluster = {{ system = "{system}", brokers = 3 }}
        queue = [{{ name = {queue} }}, {{ name = "other.queue" }}]
        producer = [{{ name = "shop", queue = {queue}, rate = "5/s" }}]
        consumer = [{{ name = "mailer", queues = [{queue}] }}]
        fault = [{{ at = "1s", kind = "crash", node = {leader}, down = "1s" }}]
        chaos = {{}}
        expect.never = [{never}]"#
    );
    Scenario::parse("s.toml", &scenario, &Options::default())
}

#[track_caller]
fn assert_accepted(system: &str, name: &str) {
    let scenario = parse(system, name).unwrap_or_else(|error| panic!("{error}"));
    for seed in 0..6 {
        let plan = scenario.resolve(seed, None).unwrap();
        assert_eq!((plan.producers.len(), &plan.consumers[0].topics[..]), (1, &[name.to_owned()][..]));
        assert_eq!(plan.instances_of_never(&plan.expect.never[0]).len(), 1);
        assert_round_trips(&plan);
    }
}

#[track_caller]
fn assert_refused(system: &str, name: &str, part: &str) {
    let found = summarize(&parse(system, name).expect_err(part).diagnostics);
    assert!(found.iter().any(|it| it.contains(part)), "{found:#?}");
}

#[test]
fn a_name_that_the_broker_accepts_can_stand_wherever_a_queue_is_named() {
    for name in NAMES {
        assert_accepted("rabbitmq", name);
        assert_accepted("activemq", name);
    }
    for name in ["*", "other.*", "a,b?c>", " padded ", &"q".repeat(255)] {
        assert_accepted("rabbitmq", name);
    }
    assert_accepted("activemq", &"q".repeat(1024));
}

#[test]
fn a_name_that_the_broker_refuses_or_changes_is_an_error() {
    assert_refused("rabbitmq", &"q".repeat(256), "1 to 255 bytes");
    assert_refused("rabbitmq", "a\nb", "no control character");
    assert_refused("rabbitmq", "a.{k}", "is a placeholder");
    assert_refused("activemq", "a?consumer.exclusive=true", "a destination's options");
    assert_refused("activemq", "a ", "removes the spaces");
    assert_refused("activemq", "queue://a", "`queue://` is not part of the name");
}

#[test]
fn a_table_cannot_declare_a_name_that_begins_with_a_virtual_host() {
    let scenario = "schema = 1\nname = 's'\nintent = 'A test.'\nqueue = [{ name = 'shop/orders' }]\n\
                    cluster = { system = 'rabbitmq', brokers = 1, vhosts = ['shop'] }";
    let error = Scenario::parse("s.toml", scenario, &Options::default()).unwrap_err();
    assert!(error.to_string().contains("stands for `orders` in the virtual host `shop`"), "{error}");
}

#[test]
fn a_name_without_its_quotes_gets_a_hint() {
    let problem = Selector::parse(System::RabbitMq, "leader(new orders)", None).unwrap_err();
    assert!(problem.help.unwrap().contains("single quotes"));
    let problem = Condition::parse(System::RabbitMq, "blocked('it''s) > 1s", None).unwrap_err();
    assert!(problem.message.starts_with("a `'` is missing"));
}
