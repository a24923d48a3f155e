//! Learns from inventories that are written by hand.

use flows::inventory::{Entry, Inventory, PlaceKind, ProgramStep};
use plan::{Learning, Plan, StoredTable};
use steps::Role;

use crate::samples::Sample;
use crate::{Additions, Learned, RunResult, Runner};

const SCENARIO: &str = r#"# The user's comment.
schema = 1
name = "s"
intent = "A test."
cluster = { brokers = 1, controllers = 1 }
topic = [{ name = "orders", partitions = 1, replication = 1 }]
service = [{ name = "api", command = ["api"], port = 80 }]
stub = [{ name = "smtp", preset = "smtp" }]
caller = [{ name = "buyers", url = "{url:api}/orders", rate = "1/s", fields = { email = "a{n}@b.org" } }]

[[server]]   # another comment
name   = "db"
preset = "postgres"
"#;
const REQUEST: (&str, &str) = ("buyers", "{'email': 'aN@b.org'}");

/// The places in the order of their writes. A row with `N` exists for each input, and any other from the start, with `T` as 100 less two
/// for each input. A row with `L` exists only after a timer. `V` differs between the runs.
struct Application<'a> {
    places: &'a [(&'a str, &'a str)],
    /// The flow that does not hold in the trial. It is violated if it has the end `orders`, and otherwise cannot be judged.
    failing: &'a str,
}

impl Runner for Application<'_> {
    fn resolve(&mut self, text: &str, seed: u64) -> Result<Plan, String> {
        scenario::Scenario::parse("s", text, &Default::default())
            .and_then(|it| it.resolve(seed, None))
            .map_err(|error| error.to_string())
    }

    fn run(&mut self, _: &str, plan: &Plan) -> Result<RunResult, String> {
        self.resolve(&plan.to_toml(), plan.seed)?;
        let (mut inventory, inputs) =
            (Inventory::default(), if plan.learning.is_some_and(|it| it != Learning::Start) { 6 } else { 0 });
        for ((name, rows), at) in self.places.iter().zip(plan.phases.chaos_starts().nanos()..) {
            let is_due = |row: &&str| !row.contains('L') || plan.phases.settle.millis() > 100_000;
            let rows = rows.lines().filter(is_due).flat_map(|row| {
                (1..=if row.contains('N') { inputs } else { 1 }).map(|it| row.replace('N', &it.to_string()))
            });
            let rows =
                Vec::from_iter(rows.map(|row| row.replace('\'', "\"").replace('T', &(100 - 2 * inputs).to_string())));
            let rows =
                Vec::from_iter(rows.iter().map(|row| row.replace('V', &plan.phases.settle.millis().to_string())));
            let (peer, name) = name.split_once('.').unwrap_or(("", name));
            let table = StoredTable {
                database: "postgres".into(),
                identifier: name.into(),
                query: format!("select * from {name}"),
                expires: false,
            };
            let kind = match peer {
                "db" => PlaceKind::Rows(peer.into(), table),
                "topic" => PlaceKind::Messages,
                _ => PlaceKind::Facts,
            };
            inventory.add(name.into(), kind, rows.iter().map(|row| Entry { at, ..Entry::of_row(row) }));
            let (service, content) = ("api".to_owned(), rows.first().cloned().unwrap_or_default());
            let step = ProgramStep {
                at,
                service,
                peer: peer.replace("topic", "broker-1"),
                name: steps::StepName::new("INSERT").with_object(name).with_destination(peer),
                role: Role::Write,
                content,
            };
            inventory.steps.extend((!peer.is_empty()).then_some(step));
        }
        let failures = plan
            .expect
            .flows
            .iter()
            .filter(|it| it.name() == self.failing)
            .map(|it| (it.name(), "it is late".to_owned()));
        let violated = [self.failing.to_owned()].into_iter().filter(|_| self.failing.contains("orders")).collect();
        Ok(RunResult { inventory, failures: failures.collect(), violated, ..RunResult::default() })
    }
}

fn learn(text: &str, sample: Option<&Sample>, runner: &mut dyn Runner) -> Result<Learned, String> {
    crate::learn(text, sample, &Additions::default(), runner)
}

fn learned(places: &[(&str, &str)]) -> Learned {
    learn(SCENARIO, None, &mut Application { places, failing: "" }).unwrap()
}

#[track_caller]
fn assert_has(learned: &Learned, parts: &[&str]) {
    parts
        .iter()
        .for_each(|part| assert!(learned.text.replace('"', "").contains(part), "no `{part}` in:\n{}", learned.text));
}

#[test]
fn an_input_is_followed_by_generated_ids_and_not_by_counters_that_happen_to_be_equal() {
    let learned = learned(&[
        REQUEST,
        ("db.orders", "{'id': N, 'email': 'aN@b.org'}"),
        ("db.outbox", "{'id': N, 'payload': {'orderId': N}}"),
        ("topic.orders", "{'orderId': N}"),
        ("db.visits", "{'id': N}"),
        ("db.invoices", "{'id': N, 'order_id': N, 'number': 'inv-90N', 'status': 'paid', 'attempts': 1}"),
        ("smtp", "{'subject': 'Your invoice inv-90N is due'}"),
    ]);
    assert_eq!(
        learned.ways,
        [r#"POST /orders -> db.orders (1 row) -> topic orders -> db.invoices (1 row, status "paid") -> mail"#]
    );
    assert_eq!(
        learned.uncovered,
        ["db.outbox: it seems to be an outbox", "db.invoices: another value of number", "mail: a repeated mail"]
    );
    assert_eq!(
        learned.undecided,
        ["db.visits: not every input has an id there, and no sum, count or last value gives it"]
    );
    assert_has(
        &learned,
        &[
            "from = fact(buyers), to = fact(orders_rows), by = email, times = exactly-once, per = request",
            "from = fact(orders_rows), to = orders, by = { from = id, to = orderId }, times = at-least-once",
            "to = order_id }, times = exactly-once",
            "to = fact(smtp), by = { from = number }",
            "values = { status = paid,",
        ],
    );
}

#[test]
fn a_total_is_compared_with_the_rows_of_its_database_or_else_with_the_inputs() {
    let stock = ("db.products", "{'stock': T, 'version': T, 'price': 3}");
    let with_rows = learned(&[REQUEST, stock, ("db.orders", "{'email': 'aN@b.org'}")]);
    assert_eq!(with_rows.ways, ["POST /orders -> db.orders (1 row) -> db.products (stock -2)"]);
    assert_has(
        &with_rows,
        &["from = fact(orders), to = fact(products), aggregates = { stock = { count = -2, initial = 100 } }"],
    );
    assert_has(
        &learned(&[REQUEST, stock]),
        &[
            "from = fact(buyers), to = fact(products), per = request, aggregates = { stock = { count = -2, initial = 100 } }",
        ],
    );
}

#[test]
fn a_total_counts_no_other_traffic() {
    let orders = ("db.orders", "{'email': 'root@b.org'}\n{'email': 'aN@b.org'}");
    let learned = learned(&[REQUEST, ("db.products", "{'stock': T}"), orders]);
    assert_has(&learned, &["to = fact(products), sent_by = [buyers], aggregates = { stock = { count = -2"]);
}

#[test]
fn a_table_that_ends_with_the_values_of_another_gets_a_flow_from_it() {
    let row = "{'id': 'd-1', 'uri': 'page-V', 'kind': 'feed'}";
    let learned = learned(&[REQUEST, ("db.sources", row), ("topic.orders", REQUEST.1), ("db.schedules", row)]);
    assert_has(&learned, &["from = fact(sources), to = fact(schedules), by = id, aggregates = { uri = { last = uri }"]);
    assert!(learned.undecided.iter().all(|gap| gap.starts_with("db.sources")), "{:?}", learned.undecided);
}

#[test]
fn a_service_whose_commits_all_fail_is_a_finding() {
    let commit = steps::StepName::new("OffsetCommit");
    let step = |name, role| ProgramStep {
        at: 0,
        service: "api".into(),
        peer: "broker-1".into(),
        name,
        role,
        content: "UNKNOWN_TOPIC".into(),
    };
    let (request, refusal) = (step(commit.clone(), Role::Acknowledge), step(commit.clone(), Role::Error));
    assert_eq!(crate::uncovered::failed_acknowledgements(&[request.clone(), refusal.clone()]).len(), 1);
    assert_eq!(
        crate::uncovered::failed_acknowledgements(&[request.clone(), refusal, request, step(commit, Role::Response)])
            .len(),
        0
    );
}

#[test]
fn rows_that_the_application_seeds_need_neither_an_input_nor_an_output() {
    let learned = learned(&[
        REQUEST,
        ("db.users", "{'email': 'root@b.org'}\n{'email': 'aN@b.org'}"),
        ("topic.orders", "{'to': 'aN@b.org'}"),
    ]);
    assert_has(&learned, &["allow = [flow/unexpected/fact(buyers)/fact(users)]", "sent_by = [buyers]"]);
}

#[test]
fn a_check_that_cannot_be_judged_in_the_trial_is_left_out_with_a_warning_and_the_last_one_gives_an_error() {
    let (places, failing) =
        ([REQUEST, ("db.users", REQUEST.1), ("topic.orders", REQUEST.1)], "fact(buyers) to fact(users)");
    let learned = learn(SCENARIO, None, &mut Application { places: &places, failing }).unwrap();
    assert_eq!(learned.ways, ["POST /orders -> topic orders"]);
    assert_eq!(learned.warnings, ["the check of db.users is left out: it is late"]);
    assert!(
        learn(SCENARIO, None, &mut Application { places: &places[..2], failing })
            .is_err_and(|it| it.contains("db.users: it is late"))
    );
}

#[test]
fn a_check_that_is_violated_without_a_fault_is_a_finding_and_stays() {
    let places = &[REQUEST, ("topic.orders", REQUEST.1)];
    let learned = learn(SCENARIO, None, &mut Application { places, failing: "fact(buyers) to orders" }).unwrap();
    assert_eq!((&learned.findings[..], &learned.warnings[..]), (&["it is late".to_owned()][..], &[][..]));
    assert_has(&learned, &["from = fact(buyers), to = orders"]);
}

#[test]
fn each_value_of_a_row_is_a_copy_a_state_a_constant_or_present() {
    let request = ("buyers", "{'email': 'aN@b.org', 'amount': 10}");
    let row = "{'email': 'aN@b.org', 'paid': 10, 'status': 'paid', 'tax': 1.9, 'at': '2024-01-01 10:00:0N', 'worker': 'api-0'}";
    let learned = learned(&[request, ("db.orders", row)]);
    let values = [
        "paid = { copy = amount }",
        "status = paid",
        "tax = 1.9",
        "at = { present = true }",
        "worker = { present = true }",
    ];
    assert_has(&learned, &values);
    assert_eq!(learned.uncovered, [""; 0], "another time or worker is harmless");
}

#[test]
fn each_kind_of_message_in_one_topic_gets_a_flow() {
    let learned = learned(&[
        REQUEST,
        ("topic.orders", "{'email': 'aN@b.org', 'type': 'new'}\n{'email': 'aN@b.org', 'type': 'billed'}"),
    ]);
    assert_has(&learned, &["where_output = { type = billed }", "where_output = { type = new }"]);
    assert_eq!(learned.uncovered, [""; 0], "a repeated message is harmless");
}

#[test]
fn a_message_that_a_request_sends_before_its_row_needs_that_row() {
    let learned = learned(&[REQUEST, ("topic.orders", REQUEST.1), ("db.users", REQUEST.1)]);
    assert_has(&learned, &["from = fact(buyers), to = fact(users)", "from = orders, to = fact(users)"]);
}

#[test]
fn a_response_must_have_the_id_of_its_own_request() {
    let request = ("buyers", "{'email': 'aN@b.org', 'response': {'quote': 'for aN@b.org', 'new': true}}");
    let learned = learned(&[request, ("db.users", REQUEST.1)]);
    assert_has(&learned, &["to = fact(buyers), by = email", "values = { response.quote = { contains = email } }"]);
    assert_eq!(learned.uncovered, ["POST /orders: another value of response.new"]);
}

#[test]
fn an_effect_of_a_timer_is_undecided() {
    let learned = learned(&[REQUEST, ("db.users", REQUEST.1), ("smtp", "{'to': 'aN@b.org', 'subject': 'Later'}")]);
    assert_eq!(learned.undecided, ["mail: the inputs arrive there only after a timer"]);
    assert_has(&learned, &["undecided = ["]);
}

#[test]
fn an_input_that_reaches_only_a_cache_gives_an_error_with_the_places_that_were_searched() {
    let error = learn(
        SCENARIO,
        None,
        &mut Application { places: &[REQUEST, ("db.cache", REQUEST.1), ("db.users", "")], failing: "" },
    )
    .err()
    .unwrap();
    assert!(error.contains("db.users (0 items)") && error.contains("db.cache: it seems to be a cache"), "{error}");
}

#[test]
fn the_lines_of_the_user_stay_in_every_form_of_toml_and_learning_again_changes_nothing() {
    let flow = "from = 'orders', to = 'fact(smtp)', by = 'id'";
    let endings = [
        String::new(),
        format!("queries.own = 'select 1'  # mine\n[expect]\nflows = [\n  {{ {flow} }},  # mine\n]\n"),
        format!("[server.queries]\nusers = 'select 1'\n[[expect.flows]]\n{}\n", flow.replace(", ", "\n")),
    ];
    let application = &mut Application { places: &[REQUEST, ("db.users\" ; --", REQUEST.1)], failing: "" };
    for text in endings.iter().map(|it| format!("{SCENARIO}{it}")) {
        let new = learn(&text, None, application).unwrap().text;
        let mut lines = new.split('\n');
        assert!(new != text && text.split('\n').all(|line| lines.any(|it| it == line)), "{new}");
        assert_eq!(learn(&new, None, application).unwrap().text, new);
    }
}

#[test]
fn a_new_table_follows_the_comments_of_the_table_before_it() {
    let mut document = crate::Document::parse("[[server]]\nname = 'db'\n# port = 1\n\n# Times\n[phases]\n").unwrap();
    document.add_table("caller", "New.", "name = 'a'\n");
    document.add_query("db", "q", "Learned.", "'x'");
    let expected = "[[server]]\nname = 'db'\n# Learned.\nqueries.q = 'x'\n# port = 1\n\n# New.\n[[caller]]\nname = 'a'\n\n# Times\n[phases]\n";
    assert_eq!(document.text(), expected);
}

#[test]
fn a_variant_may_have_faults_of_its_own_but_no_server() {
    let with = |table: &str| {
        let text = format!("{SCENARIO}[[variant]]\nname = 'a'\ndefault = true\n{table}");
        learn(&text, None, &mut Application { places: &[REQUEST, ("db.users", REQUEST.1)], failing: "" }).err()
    };
    assert_eq!(with("[variant.chaos]\ngap = '4s'"), None);
    assert!(
        with("[[variant.server]]\nname = 'other'\npreset = 'redis'")
            .is_some_and(|it| it.contains("variants declare its parts"))
    );
}

#[test]
fn a_weaker_flow_of_the_user_and_further_rows_of_an_input_are_listed_as_not_covered() {
    let application = &mut Application { places: &[REQUEST, ("db.users", REQUEST.1)], failing: "" };
    let text = learn(SCENARIO, None, application).unwrap().text;
    for (times, is_listed) in
        [("'exactly-once'", false), ("'at-most-once'", true), ("'exactly-once', where = { email = 'a' }", true)]
    {
        let uncovered = learn(&text.replace("\"exactly-once\"", times), None, application).unwrap().uncovered;
        assert_eq!(
            uncovered.concat().contains("your flow fact(buyers) to fact(users) checks less"),
            is_listed,
            "{times}"
        );
    }
    let two_rows = learned(&[REQUEST, ("db.ledger", &[REQUEST.1; 2].join("\n"))]);
    assert_eq!(two_rows.uncovered, ["db.ledger: a repeated row"]);
    assert_eq!(two_rows.undecided, ["db.ledger: a missing row"]);
}

#[test]
fn a_further_sample_is_refused_if_it_has_the_ids_of_an_earlier_input_or_fails_an_earlier_check() {
    let sample = Sample::of_requests(&["curl api/users -d email={n}".into()], &|_| unreachable!()).unwrap();
    let (users, other) = (("db.users", REQUEST.1), "{'email': 'cN@d.org'}");
    let text = learned(&[REQUEST, users]).text;
    let error = |places: &[_], failing| learn(&text, Some(&sample), &mut Application { places, failing }).err();
    let places = [REQUEST, ("input", other), users, ("db.guests", other)];
    assert_eq!(error(&places, ""), None);
    assert!(error(&places, "fact(buyers) to fact(users)").unwrap().contains("a check that the scenario has already"));
    assert!(error(&[REQUEST, ("input", REQUEST.1), users], "").unwrap().contains("have the same ids"));
}

/// Exits with the name of the first of its topics that the plan lacks: `early` at its start, and `late` at an input.
struct NeedsTopics<'a>(Application<'a>);

impl Runner for NeedsTopics<'_> {
    fn resolve(&mut self, text: &str, seed: u64) -> Result<Plan, String> {
        self.0.resolve(text, seed)
    }

    fn run(&mut self, purpose: &str, plan: &Plan) -> Result<RunResult, String> {
        let needed = &["early", "early-too", "late"][..if plan.learning == Some(Learning::Start) { 2 } else { 3 }];
        let Some(name) = needed.iter().find(|name| plan.topics().iter().all(|it| it.name != **name)) else {
            return self.0.run(purpose, plan);
        };
        let inventory = Inventory { exits: vec!["api-0 ended".into()], ..Inventory::default() };
        Ok(RunResult { inventory, output: format!("Unknown topic {name}."), ..RunResult::default() })
    }
}

#[test]
fn the_topics_that_a_failing_service_names_and_those_of_the_arguments_are_declared() {
    let application = Application { places: &[REQUEST, ("db.users", REQUEST.1)], failing: "" };
    let additions = Additions { destinations: vec!["given".into(), "orders".into()], ..Additions::default() };
    let learned = crate::learn(SCENARIO, None, &additions, &mut NeedsTopics(application)).unwrap();
    assert_has(&learned, &["name = given,", "name = early,", "name = early-too,", "name = late,"]);
    assert_eq!(learned.notes.len(), 3);
}

#[test]
fn the_changelog_of_any_library_is_not_called_a_topic_of_kafka_streams() {
    let learned = learned(&[REQUEST, ("db.users", REQUEST.1), ("topic.changelog__sums", REQUEST.1)]);
    assert_has(&learned, &["changelog__sums: it seems to be an internal topic of a stream processor"]);
}

#[test]
fn outputs_of_several_shapes_are_searched_for_the_id() {
    let lines = "{'index': {'_id': 'aN@b.org'}}\n{'address': 'aN@b.org'}";
    assert_has(&learned(&[REQUEST, ("topic.orders", lines)]), &["to = orders, by = { from = email }, times"]);
}

#[test]
fn a_queue_or_topic_with_the_name_of_a_stub_is_declared() {
    assert_has(&learned(&[REQUEST, ("topic.smtp", REQUEST.1)]), &["name = smtp, partitions", "to = smtp, by"]);
}

#[test]
fn a_place_that_a_further_sample_reaches_leaves_the_list_and_an_empty_list_stays() {
    let mut document = crate::Document::parse("[expect]\n").unwrap();
    let entry = |name: &str| (format!("queue {name}"), format!("Learn {name}."));
    document.set_unreached(&[entry("a"), entry("b")]);
    document.set_unreached(&[entry("b")]);
    assert!(document.text().ends_with("unreached = [\n    # Learn b.\n    \"queue b\",\n]\n"), "{}", document.text());
    assert_has(&learned(&[REQUEST, ("db.users", REQUEST.1)]), &["unreached = []"]);
}
