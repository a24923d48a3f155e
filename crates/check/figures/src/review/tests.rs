use scenario::{Options, Scenario};

use super::*;

const SCENARIO: &str = r#"
schema = 1
name = "a"
intent = "a"
cluster = { brokers = 3, controllers = 3 }
topic = [{ name = "orders", partitions = 1, replication = 3, config = { min.insync.replicas = 2 } }]
producer = [{ name = "shop", topic = "orders", rate = "1/s" }]
fault = [{ id = "down", at = "1s", kind = "crash", node = "broker-1", down = "5s" }]
"#;

/// The scenario with one change, and a table in which so many cells fail.
fn side(set: Option<&str>, failed_cells: usize) -> Side {
    let options = Options { set: Vec::from_iter(set.map(str::to_owned)), ..Options::default() };
    let plan = Scenario::parse("a.toml", SCENARIO, &options).unwrap().resolve(1, None).unwrap();
    Side { runs: vec![Figures::of_table(false, failed_cells, 0)], ..Side::of_trace(&plan, &[], None) }
}

fn labels(review: &Review) -> Vec<String> {
    review.rows.iter().map(|row| format!("{} {}", row.label(), row.name)).collect()
}

#[test]
fn a_weaker_guarantee_is_worse_although_the_figures_improve() {
    let review = Review::of(&side(None, 3), &side(Some("producer.shop.config.acks=1"), 0));
    let expected = [
        "WEAKER shop writes orders: acks",
        "WEAKER shop writes orders: idempotence",
        "setting producer.shop.config.acks",
        "warning producer.shop: min.insync.replicas of `orders` does not apply to `shop`, which has acks=1",
        "differs crash points that fail",
    ];
    assert_eq!((labels(&review), review.judgement()), (expected.map(String::from).into(), Judgement::Worse));
}

#[test]
fn an_improvement_is_better_unless_the_faults_have_changed() {
    let judge = |set| Review::of(&side(None, 3), &side(Some(set), 0)).judgement();
    assert_eq!(judge("producer.shop.config.linger.ms=20"), Judgement::Better);
    assert_eq!(judge("fault=[]"), Judgement::Different);
    assert_eq!(Review::of(&side(None, 0), &side(Some("intent=b"), 0)).judgement(), Judgement::Same);
}

#[test]
fn the_same_change_of_many_topics_is_one_row_and_follows_the_harm() {
    let with_min_isr = |min_isr: u32, failed_cells| {
        let topic =
            |name| format!("{{ name = '{name}', replication = 3, config = {{ min.insync.replicas = {min_isr} }} }}");
        side(Some(&format!("topic=[{}]", ["orders", "a.b", "c"].map(topic).join(", "))), failed_cells)
    };
    let review = Review::of(&with_min_isr(1, 0), &with_min_isr(2, 3));
    let expected = [
        "WORSE crash points that fail",
        "setting topic.*.config.min.insync.replicas",
        "stronger topic orders and 2 more: min.insync.replicas",
    ];
    assert_eq!(labels(&review), expected);
    assert_eq!(review.rows[1].note.as_deref(), Some("for a.b and 2 more"));
}

#[test]
fn a_new_gap_word_or_sender_is_a_weaker_test() {
    let text = r#"
        schema   = 1
        name     = "billing"
        intent   = "Each order gets an invoice."
        cluster  = { brokers = 3, controllers = 1 }
        topic    = [{ name = "orders" }, { name = "invoices" }]
        producer = [{ name = "shop", topic = "orders", rate = "1/s" }]
        service  = [{ name = "billing", command = ["billing"] }]
        [expect]
        flows     = [{ from = "orders", to = "invoices", by = "key" }]
        reference = { except_words = ["attempt"] }
        unreached = []
    "#;
    let parse = |set: &[&str]| {
        let options = Options { set: set.iter().map(ToString::to_string).collect(), ..Options::default() };
        let scenario = Scenario::parse("billing.toml", text, &options).unwrap();
        (scenario.resolve(1, None).unwrap(), scenario)
    };
    let weaker = |base: &[&str], new: &[&str]| {
        let (base, new) = (parse(base), parse(new));
        Vec::from_iter(weaker_tests(&base.1, &new.1, [&base.0, &new.0], true).into_iter().map(|row| row.name))
    };
    for (change, name) in [
        (r#"expect.unreached=["topic refunds"]"#, "topic refunds"),
        (r#"expect.reference.except_words=["attempt","total"]"#, "names with the word total"),
        (r#"expect.flows=[{from="orders",to="invoices",by="key",sent_by=["shop"]}]"#, "inputs not sent by shop"),
    ] {
        let rows = weaker(&[], &[change]);
        assert!(rows.len() == 1 && rows[0].ends_with(name), "{rows:?}");
        assert_eq!(weaker(&[change], &[]), [""; 0]);
    }
}
