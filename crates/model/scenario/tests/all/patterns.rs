//! Producers, consumers and conditions that cover many topics or queues, and rates in bytes.

use plan::patterns::Instance;

use plan::{Payload, Plan, Size};

use crate::support::{assert_round_trips, resolve, try_resolve};

const HEAD: &str = "schema = 1\nname = 's'\nintent = 'i'\n";
const KAFKA: &str = "cluster = { brokers = 3, controllers = 3 }
topic = [{ name = 'orders', partitions = 30 }, { name = 'mail-1', partitions = 10 }, { name = '_schemas' }]\n";

fn kafka(rest: &str) -> String {
    format!("{HEAD}{KAFKA}{rest}")
}

fn producers(plan: &Plan) -> Vec<String> {
    plan.producers.iter().map(|it| format!("{} {} {}", it.name, it.topic, it.rate)).collect()
}

#[test]
fn a_pattern_gives_each_topic_a_producer_with_its_share_of_the_rate_by_partitions() {
    let plan = resolve(&kafka("producer = [{ name = 'w', topic = '*', rate = '10/s' }]"), &[]);
    assert_eq!(producers(&plan), ["w-orders orders 450/m", "w-mail_1 mail-1 150/m"]);
    assert_eq!(plan.producers[0].keys, 600);
    assert_round_trips(&plan);
}

#[test]
fn a_rate_in_bytes_is_divided_by_the_size_of_a_value() {
    let text = kafka("producer = [{ name = 'w', topic = 'orders', rate = '2MB/s' }]");
    let plan = resolve(&text, &[]);
    assert_eq!(
        (producers(&plan), &plan.producers[0].payload),
        (vec!["w orders 2000/s".into()], &Payload::Bytes(Size(1_000)))
    );
    assert_eq!(producers(&resolve(&text, &["producer.w.value=500B"])), ["w orders 4000/s"]);
    for (set, error) in
        [("template=a", "needs values of one size"), ("rate=0B/s", "above 0B"), ("rate=1MB/d", "/s"), ("value=7", "")]
    {
        let found = try_resolve(&text, &[&format!("producer.w.{set}")]).unwrap_err();
        assert!(found.contains(error), "{set}: {found}");
    }
}

#[test]
fn an_override_names_the_whole_service_or_one_of_its_parts() {
    let text = kafka("producer = [{ name = 'w', topic = '*', rate = '1/s' }]");
    let plan = resolve(&text, &["producer.w-orders.rate=1kB/s", "producer.w.rate=40/s"]);
    assert_eq!(producers(&plan), ["w-orders orders 1/s", "w-mail_1 mail-1 10/s"]);
    assert!(try_resolve(&text, &["producer.w-order.rate=1/s"]).unwrap_err().contains("did you mean `w-orders`"));
}

#[test]
fn a_consumer_reads_each_match_once_and_a_fault_reaches_all_parts_of_a_service() {
    let text = kafka(
        "producer = [{ name = 'w', topic = '*', rate = '1/s' }]\nconsumer = [{ name = 'r', topics = ['orders', '*'] }]
         fault = [{ at = '1s', kind = 'pause', node = 'w', for = '1s' }]",
    );
    let plan = resolve(&text, &[]);
    assert_eq!(
        (plan.consumers[0].name.as_str(), &plan.consumers[0].topics),
        ("r", &vec!["orders".into(), "mail-1".into()])
    );
    assert!(plan.to_toml().contains(r#"node = ["w-orders", "w-mail_1"]"#), "{}", plan.to_toml());
}

#[test]
fn a_condition_with_a_pattern_stands_for_one_on_each_topic_on_which_it_can_fail() {
    let text = kafka(
        "producer = [{ name = 'w', topic = 'o*', rate = '1/s' }]
         expect = { never = ['blocked(*) > 9s'], eventually = [{ that = 'isr(*/*) == 1', within = '9s' }] }",
    );
    let plan = resolve(&text, &[]);
    let texts = |instances: Vec<Instance>| Vec::from_iter(instances.iter().map(|it| it.condition.to_string()));
    assert_eq!(texts(plan.instances_of_never(&plan.expect.never[0])), ["blocked(orders) > 9s"]);
    let eventually = texts(plan.instances_of_eventually(&plan.expect.eventually[0].that));
    assert_eq!(eventually, ["isr(orders/*) == 1", "isr(mail-1/*) == 1"]);
    assert!(plan.to_toml().contains("blocked(*) > 9s"), "{}", plan.to_toml());
}

#[test]
fn a_pattern_without_a_match_and_a_condition_with_two_patterns_are_errors() {
    for (rest, error) in [
        ("producer = [{ name = 'w', topic = 'x*', rate = '1/s' }]", "no topic matches `x*`"),
        ("consumer = [{ name = 'r', topics = ['x*'] }]", "no topic matches `x*`"),
        ("producer = [{ name = 'w', queue = '*', rate = '1/s' }]", "the cluster has only topics"),
        ("expect.never = ['blocked(x*) > 1s']", "no topic matches `x*`"),
        ("expect.never = ['blocked(o*) > 1s or blocked(m*) > 1s']", "can have one pattern"),
    ] {
        let found = try_resolve(&kafka(rest), &[]).unwrap_err();
        assert!(found.contains(error), "{found}");
    }
}

#[test]
fn a_pattern_covers_the_queues_of_definitions_with_a_consumer_for_each_virtual_host() {
    let text = format!(
        r#"{HEAD}queue = [{{ name = 'a' }}]
        producer = [{{ name = 'w', queue = '*', rate = '4/s' }}]
        consumer = [{{ name = 'r', queues = ['*'] }}]
        [cluster]
        system = 'rabbitmq'
        brokers = 3
        definitions.text = '{{"vhosts":[{{"name":"shop"}}],"queues":[{{"vhost":"shop","name":"b"}}]}}'"#
    );
    let plan = resolve(&text, &[]);
    assert_eq!(producers(&plan), ["w-a a 2/s", "w-shop_b shop/b 2/s"]);
    assert_eq!(Vec::from_iter(plan.consumers.iter().map(|it| it.name.as_str())), ["r", "r-shop"]);
}

#[test]
fn the_warnings_about_the_parts_of_a_pattern_are_counted() {
    let topics = (0..8).map(|number| format!("[[topic]]\nname = 't{number}'\nreplication = 3\n"));
    let text = format!(
        "{HEAD}cluster = {{ brokers = 3, controllers = 3, config = {{ min.insync.replicas = 2 }} }}
        producer = [{{ name = 'w', topic = '*', rate = '8/s', config = {{ acks = 1 }} }}]\n{}",
        topics.collect::<String>()
    );
    let messages = Vec::from_iter(odradek_scenario::warnings(&resolve(&text, &[])).into_iter().map(|it| it.message));
    let first = "min.insync.replicas of `t0` does not apply to `w-t0`, which has acks=1";
    assert_eq!(messages, [format!("{first} (and 7 further warnings about this line)")]);
}
