use ::outcome::{Records, RunRecord, Verdict};
use scenario::{Options, Scenario};

use super::*;

const SCENARIO: &str = r#"
schema = 1
name = "a"
intent = "a"
cluster = { brokers = 3, controllers = 3, config = { min.insync.replicas = 2 } }
topic = [{ name = "orders", partitions = 1, replication = 3 }, { name = "mail", partitions = 1, replication = 3 }]
producer = [{ name = "shop", topic = "orders", rate = "1/s" }]
"#;

fn guarantees(set: &[&str]) -> Guarantees {
    let options = Options { set: set.iter().map(|it| (*it).to_owned()).collect(), ..Options::default() };
    let plan = Scenario::parse("a.toml", SCENARIO, &options).unwrap().resolve(1, None).unwrap();
    Guarantees::of(&plan, &Guarantees::default())
}

fn record(seed: u64, wait: f64, lost: u64) -> RunRecord {
    RunRecord {
        seed,
        verdict: Verdict::Pass,
        records: Records { sent: 100, acked: 100, lost, ..Records::default() },
        blocked_seconds: [("orders".to_owned(), wait), ("mail".to_owned(), 0.5)].into(),
        ..RunRecord::default()
    }
}

/// A series with one run for each wait, from seed 1.
fn series(waits: &[f64], set: &[&str]) -> Series {
    let mut series = Series::default();
    for (seed, wait) in (1..).zip(waits) {
        series.add(&Figures::of(&record(seed, *wait, 0)), "");
        series.add_guarantees(Some(System::Kafka), &guarantees(set));
    }
    series
}

fn table(series: &[(&str, Series)]) -> Table {
    let named: Vec<(String, &Series)> = series.iter().map(|(name, series)| ((*name).to_owned(), series)).collect();
    Table { scenario: Some("a".into()), ..Table::new(&named) }
}

#[test]
fn a_cell_has_the_median_and_the_worst_of_the_slowest_topic_with_its_lowest_seed() {
    let table = table(&[("a", series(&[9.0, 30.0, 2.0, 30.0, 8.0], &[]))]);
    let spread = table.rows[0].spread(&Metric::WriteWait.into()).unwrap();
    assert_eq!((spread.text(Metric::WriteWait).as_str(), spread.worst_seed), ("9.0 s / 30.0 s", 2));
}

#[test]
fn a_run_that_broke_lowers_no_median_and_is_noted() {
    let mut series = series(&[9.0], &[]);
    for seed in [2, 3] {
        series.add(&Figures::of(&RunRecord { seed, ..RunRecord::default() }), "");
    }
    let table = table(&[("a", series)]);
    let layout = table.layout(false);
    let texts = layout.columns.iter().zip(&layout.rows[0].spreads).map(|(it, spread)| spread.unwrap().text(it.metric));
    assert_eq!(texts.collect::<Vec<_>>(), ["2 of 3", "9.0 s"]);
    assert!(layout.notes.iter().any(|note| note.starts_with("a: a run that lacks a figure")), "{layout:?}");
}

#[test]
fn a_loss_in_one_seed_comes_before_the_waits_and_is_the_worst_run() {
    let mut lossy = series(&[30.0, 30.0], &[]);
    lossy.add(&Figures::of(&record(7, 1.0, 4)), "run a --seed 7");
    let table = table(&[("slow", series(&[60.0; 3], &[])), ("lossy", lossy)]);
    let names: Vec<String> = table.layout(false).columns.iter().map(Figure::name).collect();
    assert_eq!(names, ["acknowledged and lost", "longest wait to write"]);
    assert_eq!(table.worst_row().unwrap().again, "run a --seed 7");
}

#[test]
fn neighbours_with_equal_figures_are_one_row_unless_one_is_weaker() {
    let table = table(&[
        ("2s", series(&[2.0], &[])),
        ("30s", series(&[30.0], &[])),
        ("60s", series(&[30.01], &[])),
        ("acks-1", series(&[30.0], &["producer.shop.config.acks=1"])),
    ]);
    let layout = table.layout(false);
    let rows: Vec<(&str, bool)> = layout.rows.iter().map(|row| (row.name.as_str(), row.is_weaker)).collect();
    assert_eq!(rows, [("2s", false), ("30s, 60s", false), ("acks-1", true)]);
}

#[test]
fn a_row_that_waits_less_with_weaker_settings_is_marked_in_any_order() {
    let unclean = ["cluster.config.min.insync.replicas=1", "cluster.config.unclean.leader.election.enable=true"];
    let mut rows = [("safe", series(&[45.0], &[])), ("fast", series(&[9.0], &unclean))];
    for _ in 0..2 {
        let table = table(&rows);
        let expected = [
            "fast: min.insync.replicas=1 instead of 2 (topic mail and 1 more), so an acknowledged record may be on fewer brokers",
            "fast: unclean.leader.election.enable=true instead of false (topic mail and 1 more), so a replica that lacks \
             acknowledged records may become the leader",
        ];
        assert_eq!(table.layout(false).weaker, expected);
        rows.reverse();
    }
}

#[test]
fn a_row_that_allows_a_violation_is_noted_and_is_not_weaker() {
    let table = table(&[("strict", series(&[1.0], &[])), ("lax", series(&[1.0], &["expect.allow=['duplicate']"]))]);
    let layout = table.layout(false);
    assert_eq!(layout.rows.iter().map(|row| row.is_weaker).collect::<Vec<_>>(), [false, false]);
    assert!(layout.weaker.is_empty() && layout.notes.iter().any(|note| note.starts_with("lax: a pass means less")));
}

#[test]
fn a_row_is_as_weak_as_its_weakest_seed() {
    let unclean = guarantees(&["cluster.config.unclean.leader.election.enable=true"]);
    for order in [[&unclean, &guarantees(&[])], [&guarantees(&[]), &unclean]] {
        let mut drawn = Series::default();
        drawn.add(&Figures::of(&record(1, 1.0, 0)), "");
        order.into_iter().for_each(|it| drawn.add_guarantees(Some(System::Kafka), it));
        let table = table(&[("fixed", series(&[1.0], &[])), ("drawn", drawn)]);
        let counts: Vec<usize> = table.rows.iter().map(|row| row.weaker.as_ref().unwrap().len()).collect();
        assert_eq!(counts, [0, 1]);
    }
}

#[test]
fn results_without_guarantees_say_that_they_are_not_compared() {
    let mut old = Series::default();
    old.add(&Figures::of(&record(1, 1.0, 0)), "");
    let table = table(&[("new", series(&[1.0], &[])), ("old", old)]);
    assert!(table.layout(false).notes.iter().any(|note| note.starts_with("old: the results have no guarantees")));
}

#[test]
fn explain_knows_the_name_of_each_figure() {
    let unknown: Vec<&str> =
        Metric::ALL.iter().map(|it| it.name()).filter(|it| scenario::explain(it).is_none()).collect();
    assert_eq!(unknown, [""; 0]);
}
