//! The terminal, the HTML report and the desktop app show the same figures for a run, and no labels overlap on the app's map.
//!
//! `ODRADEK` names the program; `.ci/slow-tests --app` builds it and runs these tests.
//! With `ODRADEK_ALL_SEEDS` the tests cover every shipped scenario and variant, and otherwise a sample. `ODRADEK_SCENARIOS` selects
//! the runs whose name contains one of its comma-separated parts, such as `rabbitmq/,exactly-once`.

use std::fs;
use std::path::Path;

use figures::story::Kind;
use figures::text::{counted, format_time, grouped};
use scenario::Scenario;
use trace::{EventKind, Name, broker_name};
use visualizer_ui::app::story::Story;
use visualizer_ui::layout::map::overlapping_labels;
use visualizer_ui::layout::result_table;
use visualizer_ui::model::{Awaited, Model, Periods, Wait, load};

use crate::support::odradek;

const SCENARIOS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../scenarios");
/// The runs without `ODRADEK_ALL_SEEDS`: a loss, and each queue broker. The test of lag adds aborted transactions.
const SAMPLE: [&str; 3] = ["acks-one-loses", "activemq/mail", "rabbitmq/mail"];
const SECOND: u64 = 1_000_000_000;
/// The number of tests among which the runs are divided.
const SHARDS: usize = 4;
/// The size of the map in a window of 1280x800, in points.
const MAP_SIZE: (f32, f32) = (860.0, 440.0);

/// One run as the terminal, the report and the app show it.
struct Views {
    screen: String,
    page: String,
    model: Model,
    mismatches: Vec<String>,
}

impl Views {
    /// Runs the scenario with this text.
    fn of(text: &str, variant: Option<&str>) -> Views {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("scenario.toml"), text).unwrap();
        let output = |arguments: &[&str]| odradek(folder.path(), arguments);
        let mut arguments = vec!["run", "scenario.toml", "--verbose", "--out", "run"];
        arguments.extend(variant.into_iter().flat_map(|variant| ["--variant", variant]));
        let screen = output(&arguments);
        let page = output(&["report", "run", "--out", "/dev/stdout"]);
        let entities = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&amp;", "&")];
        let page = entities.iter().fold(page, |page, (entity, text)| page.replace(entity, text));
        let model = load(&folder.path().join("run/trace.jsonl.zst")).wait().unwrap().model;
        Views { screen, page, model, mismatches: Vec::new() }
    }

    /// Runs the scenario with this text, and compares the views.
    fn compare(name: &str, text: &str, variant: Option<&str>) -> Views {
        let mut views = Views::of(text, variant);
        views.compare_counts();
        views.compare_groups();
        views.compare_stories();
        views.compare_violations();
        views.compare_leaders();
        views.compare_losses();
        views.compare_read_waits();
        views.check_map();
        views.mismatches.iter_mut().for_each(|mismatch| mismatch.insert_str(0, &format!("{name}: ")));
        views
    }

    /// The cells of the rows below the line of the screen that contains `header`.
    fn table(&self, header: &str) -> Vec<Vec<&str>> {
        let lines = self.screen.lines().skip_while(|line| !line.contains(header)).take_while(|line| !line.is_empty());
        let lines: Vec<&str> = lines.collect();
        let Some((header, rows)) = lines.split_first() else { return Vec::new() };
        // A wide table has the numbers of each row on a second, indented line.
        let rows = rows.chunks(if header.starts_with(' ') { 2 } else { 1 });
        rows.map(|row| row.iter().flat_map(|line| line.split_whitespace()).collect()).collect()
    }

    fn compare_counts(&mut self) {
        let mut topics = self.table("duplicated  lost");
        // The other rows are those of producers.
        topics.retain(|row| !self.model.last_state().nodes.contains_key(&Name::new(row[0])));
        // A message that was routed to several queues counts in the row of each, and once in the total.
        let column = |from_end: usize| {
            let counts = topics.iter().map(|row| row[row.len() - from_end].parse::<u64>().unwrap());
            let sum = counts.clone().sum();
            (if self.model.has_queues() { counts.max().unwrap_or(0) } else { sum })..=sum
        };
        let exactly = |count: u64| count..=count;
        let screen = squeeze(&self.screen);
        let fates = between(&screen, "what became of", "oracle checks").next().unwrap_or_default();
        let printed = [
            ("lost", column(1)),
            ("stored twice", column(2)),
            // The lines of causes repeat a count, with a colon.
            ("processed again", exactly(sum_before(&fates.replace("again:", ":"), " processed again"))),
            ("aborted", exactly(sum_before(&screen, " acknowledged records aborted:"))),
        ];
        let figures = self.model.outcome().expect("the verdict is beside the trace").figures();
        let banner = Story::of(&self.model).sentence;
        for (label, printed) in printed {
            let shown = figures.iter().find(|figure| figure.label == label).and_then(|figure| figure.count);
            let count = shown.unwrap_or(0);
            let is_in_banner = match label {
                "lost" if banner.starts_with("Flow ") || banner.starts_with("All ") => {
                    count == 0 || banner.contains(&format!("; {} of ", grouped(count)))
                }
                "lost" => {
                    banner.starts_with(&if count == 0 { "No ".to_owned() } else { format!("{} of ", grouped(count)) })
                }
                _ => count == 0 || banner.contains(&format!(" {} {label}", grouped(count))),
            };
            if !printed.contains(&count) || !is_in_banner {
                self.mismatches.push(format!("the terminal has {printed:?} {label}, the app {shown:?} and `{banner}`"));
            }
        }
        if !self.page.contains(&format!("<p class=\"headline\">{banner}</p>")) {
            self.mismatches.push(format!("the report lacks the headline `{banner}`"));
        }
    }

    /// The story has whole seconds.
    fn compare_read_waits(&mut self) {
        let services = self.model.services().work.keys();
        let waits: Vec<Wait> = services.flat_map(|service| self.model.waits(*service)).collect();
        let is_read = |wait: &&Wait| matches!(wait.awaited, Awaited::Records | Awaited::Messages);
        let screen = squeeze(&self.screen);
        for line in between(&screen, "reads nothing from ", " s") {
            let Some(seconds) = line.rsplit(' ').next().and_then(|it| it.parse::<u64>().ok()) else { continue };
            if !waits.iter().filter(is_read).any(|wait| wait.lasted().abs_diff(seconds * SECOND) <= SECOND) {
                self.mismatches.push(format!("the story has no reads from {line} s, and the app no such wait"));
            }
        }
    }

    fn compare_groups(&mut self) {
        let (result, recounted) = (result_table(&self.model), figures::kafka::count_generations(self.model.events()));
        let mut mismatches = Vec::new();
        for row in self.table("generations  members") {
            let (group, generations, twice) = (row[0], row[1].parse().unwrap(), row[4].parse().unwrap());
            let expected = format!("{}, {} done twice", counted(generations, "generation"), grouped(twice));
            let in_app = result.rows.iter().find(|it| it.name == format!("group {group}")).map(|it| &it.did);
            let is_in_report = self.page.contains(&format!("<td>{group}</td><td>{generations}</td><td>{twice}</td>"));
            let in_trace = recounted.get(&Name::new(group));
            if in_app != Some(&expected) || !is_in_report || in_trace != Some(&generations) {
                mismatches.push(format!(
                    "group {group}: {expected}; app {in_app:?}, report {is_in_report}, trace {in_trace:?}"
                ));
            }
        }
        self.mismatches.extend(mismatches);
    }

    fn compare_stories(&mut self) {
        let story = self.model.story("en");
        let lines: Vec<String> = story.iter().map(|entry| format!("{} {}", entry.time(), entry.text)).collect();
        let table = between(&self.page, "<table class=\"story\">", "</table>").next().unwrap_or_default();
        let in_report: Vec<String> =
            between(table, "<td>", "</td></tr>").map(|row| row.replace("</td><td>", " ")).collect();
        if lines != in_report {
            let in_app = lines.iter().find(|line| !in_report.contains(line));
            self.mismatches.push(format!("the report's story differs; the app has {in_app:?}"));
        }
        // The terminal wraps lines, also within words.
        let screen = self.screen.replace(char::is_whitespace, "");
        let mut rest = screen.as_str();
        for (entry, line) in story.iter().zip(&lines) {
            if let Some((_, after)) = rest.split_once(&line.replace(' ', "")) {
                rest = after;
                continue;
            }
            // The terminal moves a violation's summary from the story to the verdict.
            let summary = entry.text.split_once(": ").map_or(line.as_str(), |(_, summary)| summary);
            if entry.kind != Kind::Violation || !screen.contains(&summary.replace(' ', "")) {
                self.mismatches.push(format!("the terminal's story lacks `{line}`"));
            }
        }
    }

    /// Compares the red lines of the report with its list of violations, which may be shortened, and with the app's list.
    fn compare_violations(&mut self) {
        let mut lines: Vec<String> =
            between(&self.page, "<title>violation of ", "</title>").map(|it| it.replace(", ", " at ")).collect();
        let listed: Vec<String> = between(&self.page, "<li><b>", " <span").map(|it| it.replace("</b>", "")).collect();
        let is_listed = lines.starts_with(&listed) && lines.is_empty() == listed.is_empty();
        lines.sort();
        let mut in_app: Vec<&str> = self.model.outline().violations.iter().map(|it| it.oracle.as_str()).collect();
        in_app.sort_unstable();
        if !is_listed || !lines.iter().filter_map(|line| line.split(' ').next()).eq(in_app.iter().copied()) {
            self.mismatches.push(format!("the report draws {lines:?} and lists {listed:?}; the app has {in_app:?}"));
        }
    }

    /// Compares the middle of each leader's bar in the report with the app's spans.
    fn compare_leaders(&mut self) {
        let seconds = |time: &str| time.strip_suffix('s')?.parse::<f64>().ok();
        let mut mismatches = Vec::new();
        let mut compared = 0;
        for title in between(&self.page, "<title>", "</title>") {
            let Some((text, times)) = title.rsplit_once(", ") else { continue };
            let Some((Some(from), Some(to))) = times.split_once(" to ").map(|(a, b)| (seconds(a), seconds(b))) else {
                continue;
            };
            let (subject, leader) = match text.split(' ').collect::<Vec<_>>()[..] {
                [node, "leads", subject, ..] => (subject, Some(node)),
                [subject, "has", "no", "leader"] => (subject, None),
                [node, "is", "the", "primary"] => ("", Some(node)),
                ["no", "broker", "serves", ..] => ("", None),
                _ => continue,
            };
            // Times have three decimals, so the middle of a shorter bar is uncertain.
            let Some(leaders) = self.leaders_at(subject, ((from + to) * 0.5e9) as u64).filter(|_| to - from > 0.0025)
            else {
                continue;
            };
            compared += 1;
            if !leader.map_or(leaders.is_empty(), |leader| leaders.contains(&Name::new(leader))) {
                mismatches.push(format!("the report has `{title}`, the app {leaders:?}"));
            }
        }
        mismatches.extend((compared == 0).then(|| "the report has no leader's bar".to_owned()));
        self.mismatches.extend(mismatches);
    }

    /// Compares the map's count of lost records, at each tenth of the run, with the result.
    fn compare_losses(&mut self) {
        let figures = self.model.outcome().expect("the verdict is beside the trace").figures();
        let total = figures.iter().find(|figure| figure.label == "lost").and_then(|figure| figure.count);
        let end = self.model.span().1;
        let counts = Vec::from_iter((0..=10).map(|tenth| self.model.lost_at(end * tenth / 10)));
        if !counts.is_sorted() || counts[10] != total {
            self.mismatches.push(format!("the map counts {counts:?} lost, the result {total:?}"));
        }
    }

    /// Lays the map out at five instants, one of them two seconds after the first fault.
    fn check_map(&mut self) {
        let end = self.model.span().1;
        let after_fault =
            self.model.outline().faults.first().map_or(end / 8, |fault| end.min(fault.at + 2_000_000_000));
        for time in [after_fault, end / 4, end / 2, end / 4 * 3, end] {
            let overlaps = overlapping_labels(&self.model, time, MAP_SIZE);
            if !overlaps.is_empty() {
                self.mismatches.push(format!("labels overlap on the map at {}: {overlaps:?}", format_time(time)));
            }
        }
    }

    /// The app's leaders of a partition or queue at a time in ns. An empty `subject` stands for ActiveMQ's primary.
    fn leaders_at(&self, subject: &str, time: u64) -> Option<Vec<Name>> {
        let (index, queues) = (self.model.index_at(time), self.model.queues());
        let is_open = |from: usize, to: Option<usize>| from <= index && to.is_none_or(|to| index < to);
        // The app also has a paused leader that does not know of its successor, and the report has only the latest term.
        let nodes = |periods: &Periods| {
            let term = periods.all().iter().filter(|it| it.from <= index).map(|it| it.term).max();
            let current = periods.all().iter().filter(|it| is_open(it.from, it.to) && Some(it.term) == term);
            current.map(|it| it.node).collect()
        };
        if subject.is_empty() {
            return Some(nodes(&queues.primaries));
        }
        if self.model.has_queues() {
            return queues.all.get(&Name::new(subject)).map(|queue| nodes(&queue.leaders));
        }
        let (_, spans) = self.model.history().leaders.iter().find(|(partition, _)| partition.to_string() == subject)?;
        Some(spans.iter().filter(|it| is_open(it.from, it.to)).map(|it| broker_name(it.broker)).collect())
    }
}

/// Replaces each run of whitespace by one space.
fn squeeze(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The parts of `text` between each `start` and the next `end`.
fn between<'a>(text: &'a str, start: &'a str, end: &'a str) -> impl Iterator<Item = &'a str> {
    let mut rest = text;
    std::iter::from_fn(move || {
        let part;
        (part, rest) = rest.split_once(start)?.1.split_once(end)?;
        Some(part)
    })
}

/// The sum of the numbers that precede `label`.
fn sum_before(text: &str, label: &str) -> u64 {
    text.match_indices(label).filter_map(|(end, _)| text[..end].rsplit(' ').next()?.parse::<u64>().ok()).sum()
}

/// Appends the name and text of each scenario below `folder`.
fn collect_scenarios(folder: &Path, found: &mut Vec<(String, String)>) {
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            collect_scenarios(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "toml") {
            let name = path.strip_prefix(SCENARIOS).unwrap().with_extension("");
            found.push((name.display().to_string(), fs::read_to_string(&path).unwrap()));
        }
    }
}

fn assert_views_agree(shard: usize) {
    let filter = std::env::var("ODRADEK_SCENARIOS").ok();
    let is_selected = |name: &str| match &filter {
        Some(filter) => filter.split(',').any(|part| name.contains(part)),
        None => std::env::var_os("ODRADEK_ALL_SEEDS").is_some() || SAMPLE.contains(&name),
    };
    let (mut scenarios, mut runs) = (Vec::new(), Vec::new());
    collect_scenarios(Path::new(SCENARIOS), &mut scenarios);
    scenarios.sort();
    for (name, text) in scenarios.iter().filter(|(name, _)| filter.is_some() || is_selected(name)) {
        let variants =
            Scenario::parse(name, text, &Default::default()).unwrap_or_else(|error| panic!("{error}")).variants;
        runs.extend(variants.is_empty().then(|| (name.clone(), text, None)));
        runs.extend(variants.into_iter().map(|variant| (format!("{name}/{}", variant.name), text, Some(variant.name))));
    }
    runs.retain(|(name, ..)| filter.is_none() || is_selected(name));
    let runs = runs.iter().skip(shard).step_by(SHARDS);
    let mismatches: Vec<String> =
        runs.flat_map(|(name, text, variant)| Views::compare(name, text, variant.as_deref()).mismatches).collect();
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

macro_rules! shards {
    ($($test:ident: $shard:literal,)*) => {
        $(#[test]
        #[ignore = "slow"]
        fn $test() {
            assert_views_agree($shard);
        })*
    };
}

shards! {
    the_views_agree_on_the_first_quarter_of_the_scenarios: 0,
    the_views_agree_on_the_second_quarter_of_the_scenarios: 1,
    the_views_agree_on_the_third_quarter_of_the_scenarios: 2,
    the_views_agree_on_the_last_quarter_of_the_scenarios: 3,
}

#[test]
#[ignore = "slow"]
fn with_aborted_transactions_the_views_agree_and_the_lag_is_that_of_a_condition() {
    let mut text = fs::read_to_string(format!("{SCENARIOS}/exactly-once.toml")).unwrap();
    for (group, lag) in ["accounting", "billing"].into_iter().flat_map(|group| (1..=8).map(move |lag| (group, lag))) {
        text += &format!("\n[[note]]\nwhen = \"lag({group}) == {lag}\"\ntext = {{ en = \"lag {group} {lag}\" }}\n");
    }
    let Views { model, mismatches, .. } = Views::compare("lag", &text, Some("exactly-once"));
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
    assert!(Story::of(&model).sentence.contains(" aborted"));
    let mut compared = 0;
    for event in model.events() {
        let EventKind::NoteShown { note } = event.kind else { continue };
        let Some((group, lag)) = model.note(note, "en").and_then(|it| it.strip_prefix("lag ")?.split_once(' ')) else {
            continue;
        };
        let state = model.state_at(model.index_of(event.cause).unwrap());
        assert_eq!(model.total_lag(&state, Name::new(group)), lag.parse().ok(), "{group} at {}", format_time(event.at));
        compared += 1;
    }
    assert!(compared >= 8, "only {compared} notes were shown");
}

#[test]
#[ignore = "slow"]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn the_app_leads_with_a_failed_flow_as_the_report_does() {
    let text = r#"schema = 1
name = "flow"
intent = "The second input has no output."
phases = { warmup = "1s", chaos = "2s", settle = "2s" }
expect = { flows = [{ from = "fact(asked)", to = "fact(done)", by = "key" }] }
[[service]]
name = "app"
command = ["sh", "-c", "echo asked a1; echo done a1; echo asked b2; sleep 100"]
facts = { asked = "asked (..)", done = "done (..)" }
"#;
    let Views { page, model, .. } = Views::of(text, None);
    let headline = "1 of 2 inputs has no output in the flow fact(asked) to fact(done).";
    assert!(page.contains(headline), "{page}");
    assert!(Story::of(&model).sentence.starts_with(headline));
    let first = model.outcome().unwrap().figures()[0];
    assert_eq!((first.count, first.label), (Some(1), "without output"));
}
