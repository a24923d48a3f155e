//! The table `[original]`, the settings that are passed to an original, and `upgrade_to`.

use odradek_scenario::{Destination, Properties, Scenario};
use plan::{Plan, Scope, Trigger};

use crate::support::overrides;

const KAFKA: &str = r#"schema = 1
name = "s"
intent = "i"
cluster = { brokers = 3, controllers = 3 }
topic = [{ name = "shop.orders", replication = 3 }]
producer = [{ name = "shop", topic = "shop.orders", rate = "1/s" }]
fault = [{ id = "f", at = "1s", kind = "crash", node = "broker-1", down = "1s" }]
"#;
const RABBITMQ: &str = r#"schema = 1
name = "s"
intent = "i"
cluster = { system = "rabbitmq", brokers = 3 }
"#;
const RELEASE: &str = "original.release=4.3.2";

fn parse(text: &str, set: &[&str]) -> Result<Scenario, String> {
    Scenario::parse("s.toml", text, &overrides(set)).map_err(|error| error.to_string())
}

/// Resolves a scenario in the folder `/app`, and asserts that its plan reads back.
fn plan(text: &str, set: &[&str]) -> Plan {
    let folder =
        odradek_scenario::Folder { path: "/app".into(), read: |path, _| Err(format!("no {}", path.display())) };
    let options = odradek_scenario::Options { folder: Some(folder), ..overrides(set) };
    let scenario = Scenario::parse("s.toml", text, &options).unwrap_or_else(|error| panic!("{error}"));
    let plan = scenario.resolve(1, None).unwrap();
    assert_eq!(odradek_scenario::parse_plan("plan.toml", &plan.to_toml()).unwrap().original, plan.original);
    plan
}

fn assert_refused(text: &str, set: &[&str], expected: &str) {
    let error = parse(text, set).err().unwrap_or_default();
    assert!(error.contains(expected), "{set:?}: {error}");
}

fn warnings(plan: &Plan) -> Vec<String> {
    let messages = odradek_scenario::warnings(plan).into_iter().map(|warning| warning.message);
    messages.filter(|message| message.contains("original")).collect()
}

#[test]
fn with_a_release_other_settings_are_passed_with_one_warning_that_has_no_values() {
    let set = [
        RELEASE,
        "cluster.config.num.network.threads=2",
        "cluster.config.audit.password=hunter2",
        "topic.shop.orders.config.segment.index.bytes=1KiB",
    ];
    let plan = plan(KAFKA, &set);
    assert_eq!(plan.original.config["num.network.threads"], "2");
    assert_eq!(plan.original_topic_configs()["shop.orders"]["segment.index.bytes"], "1024");
    let listed = "audit.password, num.network.threads, segment.index.bytes of shop.orders";
    assert!(matches!(warnings(&plan).as_slice(), [only] if only.ends_with(listed)), "{:?}", warnings(&plan));
    assert!(!format!("{:?}", odradek_scenario::warnings(&plan)).contains("hunter2"));
    assert_eq!(
        warnings(&odradek_scenario::parse_plan("plan.toml", &plan.to_toml()).unwrap()),
        [""; 0],
        "[original] asks for it"
    );
}

#[test]
fn without_a_release_other_settings_are_errors_and_those_of_the_table_get_a_warning() {
    assert_refused(KAFKA, &["cluster.config.audit.sink=x"], "help: with --original");
    let unapplied = warnings(&plan(KAFKA, &["original.config.audit.sink=x", "original.plugins=[\"a.jar\"]"]));
    assert!(unapplied[0].ends_with("do not apply `config` and `plugins` of [original]"), "{unapplied:?}");
}

#[test]
fn misspelt_misplaced_and_controlled_settings_are_refused_on_an_original() {
    for (text, set, expected) in [
        (KAFKA, "cluster.config.min.insync.replica=2", "did you mean `min.insync.replicas`?"),
        (KAFKA, "cluster.config.MIN_INSYNC_REPLICAS=2", "did you mean `min.insync.replicas`?"),
        (KAFKA, "cluster.config.acks=1", "belongs in the `config` of [[producer]]"),
        (KAFKA, "cluster.config.listeners=x", "`listeners` is set by Odradek"),
        (KAFKA, "original.config.log.dirs=x", "`log.dirs` is set by Odradek"),
        (KAFKA, "cluster.config.autopurge.purgeInterval=1", "no setting of Kafka's brokers"),
        (KAFKA, "original.config={ \"a.b c\" = 1 }", "invalid name"),
        (KAFKA, "original.config.a.b=\"x\\ny\"", "line break"),
        (KAFKA, "original.config.a.b=[1]", "a setting must be a text"),
        (KAFKA, "original.topic_config.orders.preallocate=true", "unknown topic `orders`"),
        (KAFKA, "original.topic_config={ \"shop.orders\" = 1 }", "settings must be a table"),
        (KAFKA, "original.release=\"\"", "`release` is empty"),
        (RABBITMQ, "cluster.config.listeners.tcp.default=1", "is set by Odradek"),
        (RABBITMQ, "cluster.config.min.insync.replicas=1", "is for Kafka"),
        (RABBITMQ, "original.topic_config.q.a=1", "needs a topic of Kafka"),
    ] {
        assert_refused(text, &[RELEASE, set], expected);
    }
}

#[test]
fn a_flag_replaces_a_passed_setting_of_the_file_and_the_file_may_not_repeat_one() {
    let text = format!("{KAFKA}original = {{ release = \"4.3.2\", config = {{ a.b = 1 }} }}");
    assert_eq!(plan(&text, &["cluster.config.a.b=2"]).original.config["a.b"], "2");
    assert_refused(&text.replace("brokers = 3,", "brokers = 3, config.a.b = 2,"), &[], "duplicate setting `a.b`");
}

#[test]
fn an_upgrade_needs_a_release_and_a_fault_that_restarts_the_cluster() {
    const UPGRADE: &str = "fault.f.upgrade_to=4.3.3";
    assert_eq!(
        plan(KAFKA, &[RELEASE, UPGRADE, "fault.f.node=any(controllers)"]).faults[0].upgrade_to.as_deref(),
        Some("4.3.3")
    );
    assert_refused(KAFKA, &[UPGRADE], "`upgrade_to` needs an original broker");
    assert_refused(KAFKA, &[RELEASE, UPGRADE, "fault.f.node=shop-0"], "only to brokers and metadata nodes");
    let of_store =
        RABBITMQ.replace("rabbitmq", "activemq") + "fault = [{ id = 'f', at = '1s', kind = 'crash', node = 'store' }]";
    assert_refused(&of_store, &[RELEASE, UPGRADE], "and not to `store`");
    assert_refused(&KAFKA.replace("crash", "pause").replace("down", "for"), &[RELEASE, UPGRADE], "`pause` does not");
}

#[test]
fn folders_and_files_are_relative_to_the_scenario_but_versions_and_names_stay() {
    let set = ["original.release=kafka", "fault.f.upgrade_to=4.3.3", "original.plugins=[\"jars\", \"../a.jar\"]"];
    let kafka = plan(KAFKA, &set);
    assert_eq!(kafka.original_releases().collect::<Vec<_>>(), ["/app/kafka", "4.3.3"]);
    assert_eq!(kafka.original.plugins, ["/app/jars", "/a.jar"]);
    let original = plan(RABBITMQ, &["original.release=./4.2.5", "original.plugins=[\"a_b\", \"c.ez\"]"]).original;
    assert_eq!(
        (original.release.unwrap(), original.plugins),
        ("/app/4.2.5".into(), vec!["a_b".into(), "/app/c.ez".into()])
    );
}

#[test]
fn chaos_draws_no_marks_and_no_faults_at_events_for_an_original() {
    let text = format!("{KAFKA}chaos = {{ buggify = true, at_events = \"100%\" }}");
    let draws = |set: &[&str]| {
        let plans: Vec<Plan> = (0..8).map(|seed| parse(&text, set).unwrap().resolve(seed, None).unwrap()).collect();
        let faults = || plans.iter().flat_map(|plan| &plan.faults[1..]);
        let at_event =
            faults().any(|it| matches!(&it.trigger, Trigger::When { condition, .. } if condition.counts_events()));
        (plans.iter().any(|plan| !plan.buggify.is_empty()), at_event, faults().next().is_some())
    };
    assert_eq!([draws(&[]), draws(&[RELEASE])], [(true, true, true), (false, false, true)]);
    assert!(warnings(&plan(&text, &[RELEASE]))[0].ends_with("no effect on an original: at_events, buggify"));
}

#[test]
fn a_properties_file_passes_its_other_settings_but_no_addresses_secrets_or_mistakes() {
    let text = "num.network.threads=2\nmax.connections=9\nmax.connections.per.ip=3\nlisteners=SSL://:1\n\
                ssl.keystore.location=/k\naudit.password=hunter2\nmin.insync.replica=2\nmin.insync.replicas=2\n";
    let properties = Properties::parse(text, Scope::Cluster).unwrap();
    let change = properties.pass_to(Destination::CLUSTER, &mut odradek_scenario::PassedSettings::default()).unwrap();
    let config = plan(KAFKA, &[&change, RELEASE]).original.config;
    assert_eq!(Vec::from_iter(config.keys()), ["max.connections", "max.connections.per.ip", "num.network.threads"]);
    let warnings = format!("{:?}", properties.warnings_on_original("f", Scope::Cluster));
    for part in ["ignored: listeners, ssl.keystore.location, audit.password", "did you mean `min.insync"] {
        assert!(warnings.contains(part) && !warnings.contains("hunter2"), "{warnings}");
    }
}
