//! Edits of settings and topics, applied to the text.

use super::*;

fn on_brokers(setting: &str, value: &str) -> impl Fn(&Deployment) -> Vec<Edit> {
    move |deployment| {
        let brokers = kafka(deployment).nodes.iter().filter(|node| node.role.is_broker());
        brokers.map(|node| node.settings.edit(setting, value).unwrap()).collect()
    }
}

/// The changed texts after each broker's minimum of in-sync replicas is set to 2.
#[track_caller]
fn with_min_isr(text: &str, others: &[(&str, &str)]) -> String {
    let (texts, deployment) = apply(text, others, on_brokers(MIN_ISR, "2")).expect("the edits are automatic");
    assert_eq!(first(&deployment).settings.value(MIN_ISR), Some("2"), "{texts}");
    texts
}

#[test]
fn a_variable_is_set_in_each_form_of_the_environment() {
    let forms = [
        ("environment: { KAFKA_NODE_ID: 1 }", "environment: { KAFKA_NODE_ID: 1, ISR: \"2\" }"),
        ("environment: [KAFKA_NODE_ID=1]", "environment: [KAFKA_NODE_ID=1, ISR=2]"),
        ("environment:\n      - 'ISR=1' # one", "environment:\n      - 'ISR=2' # one"),
        ("environment:\n      ISR: ${N:-1}", "environment:\n      ISR: ${N:-2}"),
        ("environment:\n      - A=b", "environment:\n      - A=b\n      - ISR=2"),
        ("restart: always", "restart: always\n    environment:\n      ISR: \"2\""),
    ];
    for (before, after) in forms {
        let file = |form: &str| {
            let form = form.replace("ISR", "KAFKA_MIN_INSYNC_REPLICAS");
            format!("services:\n  kafka:\n    image: confluentinc/confluent-local\n    {form}\n")
        };
        assert_eq!(with_min_isr(&file(before), &[]), file(after));
    }
}

#[test]
fn a_new_variable_is_added_to_every_broker() {
    let (text, _) = apply(ZOOKEEPER_CLUSTER, &[], on_brokers("default.replication.factor", "3")).unwrap();
    assert_eq!(
        text,
        ZOOKEEPER_CLUSTER.replace("zk:2181\n", "zk:2181\n      KAFKA_DEFAULT_REPLICATION_FACTOR: \"3\"\n")
    );
}

#[test]
fn a_variable_of_an_env_file_is_set_there() {
    let text = "services:\n  kafka: { image: apache/kafka, env_file: k.env }";
    let roles = "KAFKA_PROCESS_ROLES=broker,controller\n";
    let expected = format!("{roles}KAFKA_MIN_INSYNC_REPLICAS=2\n");
    assert_eq!(with_min_isr(text, &[("k.env", roles)]), expected);
    assert_eq!(with_min_isr(text, &[("k.env", &expected.replace('2', "1"))]), expected);
}

#[test]
fn a_variable_of_dot_env_is_changed_only_if_nothing_else_uses_it() {
    let (text, env) = (apache("      KAFKA_MIN_INSYNC_REPLICAS: ${N}"), [(".env", "N=1 # one\n")]);
    assert_eq!(with_min_isr(&text, &env), "N=2 # one\n");
    let shared = text + "      KAFKA_NUM_PARTITIONS: $N\n";
    assert_eq!(with_min_isr(&shared, &env), shared.replace("${N}", "\"2\""));
}

#[test]
fn an_anchor_is_changed_only_if_no_other_service_uses_it() {
    let text = "x-env: &env\n  KAFKA_PROCESS_ROLES: broker,controller\n  KAFKA_MIN_INSYNC_REPLICAS: 1\n\
                services:\n  kafka:\n    image: apache/kafka\n    environment: *env\n";
    assert_eq!(with_min_isr(text, &[]), text.replace(": 1", ": \"2\""));
    let app = "  app: { image: app, environment: *env }\n";
    let own = "environment:\n      <<: *env\n      KAFKA_MIN_INSYNC_REPLICAS: \"2\"\n";
    assert_eq!(with_min_isr(&format!("{text}{app}"), &[]), text.replace("environment: *env\n", own) + app);
}

#[test]
fn an_override_option_is_replaced_or_added() {
    let command = |options| apache(&format!("    command: kafka-server-start.sh config/server.properties {options}"));
    let expected = command("--override min.insync.replicas=2 --override a=b");
    assert_eq!(with_min_isr(&command("--override min.insync.replicas=1 --override a=b"), &[]), expected);
    assert_eq!(with_min_isr(&command("--override a=b"), &[]), expected);
}

/// Gives the topic `b` three replicas, of which two must be in sync.
fn replicate(deployment: &Deployment) -> Vec<Edit> {
    let topic = kafka(deployment).topics.iter().find(|topic| topic.name == "b").unwrap();
    vec![topic.replication.site.as_ref().unwrap().edit("", "3"), topic.settings.edit(MIN_ISR, "2").unwrap()]
}

#[test]
fn the_options_of_one_topic_are_set_in_each_form_of_a_command() {
    let forms = [
        (
            "sh -c 'CREATE --topic a RF 1 && CREATE --topic \"b\" RF 1'",
            "sh -c 'CREATE --topic a RF 1 && CREATE --config ISR=2 --topic \"b\" RF 3'",
        ),
        ("CREATE --topic=b RF=${N:-1} --config ISR=1", "CREATE --topic=b RF=3 --config ISR=2"),
        (
            "[kafka-topics, '--create', '--topic', b, RF, '1']",
            "[kafka-topics, '--create', '--config', 'ISR=2', '--topic', b, RF, '3']",
        ),
        (
            "\n    - kafka-topics\n    - --create\n    - --topic\n    - b\n    - RF\n    - \"1\"",
            "\n    - kafka-topics\n    - --create\n    - --config\n    - ISR=2\n    - --topic\n    - b\n    - RF\n    - \"3\"",
        ),
    ];
    for (before, after) in forms {
        let file = |form: &str| {
            let form = form.replace("CREATE", "kafka-topics --create").replace("RF", "--replication-factor");
            apache(&format!("  setup:\n    image: apache/kafka\n    command: {}", form.replace("ISR", MIN_ISR)))
        };
        assert_eq!(apply(&file(before), &[], replicate).unwrap().0, file(after));
    }
}

#[test]
fn a_topic_of_a_mounted_script_is_edited_there() {
    let text = apache("  setup:\n    image: apache/kafka\n    volumes: ['./t.sh:/t.sh']\n    command: /t.sh");
    let script = "N=1\nkafka-topics --create \\\n  --topic b \\\n  --replication-factor \"$N\"\n";
    let expected = script.replace("$N", "3").replace("--topic", "--config min.insync.replicas=2 --topic");
    assert_eq!(apply(&text, &[("t.sh", script)], replicate).unwrap().0, expected);
}

#[test]
fn one_topic_of_wurstmeisters_variable_is_edited() {
    let text = single("wurstmeister/kafka", "      KAFKA_CREATE_TOPICS: \"ab:1:1,b:1:1:compact\"");
    let edits = |deployment: &Deployment| replicate(deployment)[..1].to_vec();
    assert_eq!(apply(&text, &[], edits).unwrap().0, text.replace(",b:1:1", ",b:1:3"));
}
