//! Tests the scenarios that are written for compose files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use odradek_deployment::application::{Application, EntryKind, Machine};
use odradek_deployment::{Files, Input, Options};
use plan::{Plan, Query, Server, ServerInit, System};
use scenario::Scenario;

pub const KAFKA: &str = "
  kafka:
    image: apache/kafka:4.0.0
    container_name: events
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_ADVERTISED_LISTENERS: IN://kafka:29092,OUT://localhost:19092
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1";
pub const DATABASE: &str = "\n  db:\n    image: postgres:16";
const API: &str = "\n  api:\n    build: api";

/// Files in memory, of which those that begin with `#!` are executable.
struct Memory(BTreeMap<PathBuf, String>);

impl Files for Memory {
    fn read(&self, path: &Path) -> Result<Option<String>, String> {
        self.0.read(path)
    }
}

impl Machine for Memory {
    fn entry(&self, path: &Path) -> Option<EntryKind> {
        match self.0.get(path) {
            Some(text) => Some(if text.starts_with("#!") { EntryKind::Executable } else { EntryKind::File }),
            None => (!self.list(path).is_empty()).then_some(EntryKind::Folder),
        }
    }

    fn list(&self, folder: &Path) -> Vec<String> {
        let names = self.0.keys().filter_map(|path| path.strip_prefix(folder).ok()?.iter().next());
        names.map(|name| name.display().to_string()).collect::<BTreeSet<_>>().into_iter().collect()
    }

    fn has_program(&self, name: &str) -> bool {
        ["python3", "java", "node", "sleep"].contains(&name)
    }
}

fn read_with(services: &[&str], files: &[(&str, &str)], options: &Options) -> Application {
    let input =
        Input { path: "compose.yml".into(), text: format!("services:{}", services.concat()), is_from_folder: false };
    let machine = Memory(files.iter().map(|(path, text)| (path.into(), (*text).to_owned())).collect());
    Application::read(&[input], &machine, options).unwrap_or_else(|error| panic!("{error}"))
}

pub fn read(services: &[&str], files: &[(&str, &str)]) -> Application {
    read_with(services, files, &Options::default())
}

pub fn text(application: &Application) -> String {
    application.scenario("shop", Path::new(".."))
}

pub fn parse(text: &str) -> Plan {
    Scenario::parse("", text, &Default::default())
        .and_then(|it| it.resolve(1, None))
        .unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// The plan, after a service has been added.
pub fn plan(mut application: Application) -> Plan {
    application.set_command("added", "run").unwrap();
    parse(&text(&application))
}

pub fn strings(items: &[impl ToString]) -> Vec<String> {
    items.iter().map(ToString::to_string).collect()
}

fn account(Server { user, password, name, port, database, .. }: &Server) -> String {
    format!("{user}:{password}@{name}:{port}/{database}")
}

pub fn assert_warns(application: &Application, expected: &str) {
    let warnings = application.warnings();
    assert!(warnings.iter().any(|it| it.text.contains(expected)), "{expected}: {warnings:#?}");
    assert!(text(application).lines().any(|line| line.starts_with("# Warning: ") && line.contains(expected)));
}

/// The command of `api` with this Dockerfile, or the reason why it is missing.
pub fn command(dockerfile: &str, files: &[&str]) -> Result<String, String> {
    let content = |path: &str| if path.ends_with(".sh") { "#!/bin/sh\nexec \"$@\"" } else { "" };
    let files: Vec<_> =
        files.iter().map(|path| (*path, content(path))).chain([("api/Dockerfile", dockerfile)]).collect();
    let application = read(&[API], &files);
    match application.missing_commands().pop() {
        Some(missing) => Err(missing.reason),
        None => Ok(plan(application).program("api").map(|it| format!("{}: {}", it.dir, it.command.join(" "))).unwrap()),
    }
}

#[test]
fn a_broker_gets_its_names_and_listeners_as_aliases() {
    let plan = plan(read(&[KAFKA], &[]));
    assert_eq!(strings(&plan.machines().aliases), ["events", "kafka", "kafka:29092", "localhost:19092", "kafka:19092"]);
    assert_eq!((plan.machines().brokers, plan.machines().config.integer("offsets.topic.replication.factor")), (1, 1));
}

#[test]
fn of_two_kinds_of_broker_the_chosen_one_is_simulated_and_the_other_is_a_warning() {
    let services = [KAFKA, "\n  mq:\n    image: rabbitmq:4"];
    assert_warns(&read(&services, &[]), "--cluster rabbitmq chooses this one");
    let options = Options { cluster: Some("rabbitmq".into()), ..Options::default() };
    assert_eq!(plan(read_with(&services, &[], &options)).system(), System::RabbitMq);
}

#[test]
fn two_independent_brokers_share_one_simulated_node_with_a_warning() {
    let services =
        ["\n  jobs: {image: rabbitmq:4}\n  events: {image: rabbitmq:4, environment: [RABBITMQ_DEFAULT_USER=e]}"];
    assert_warns(&read(&services, &[]), "nothing joins `events` to `jobs`");
    let first = plan(read(&services, &[]));
    assert_eq!((first.machines().brokers, strings(&first.machines().aliases)), (1, strings(&["jobs", "events"])));
    let chosen = read_with(&services, &[], &Options { cluster: Some("events".into()), ..Options::default() });
    assert_warns(&chosen, "nothing joins `jobs` to `events`");
    assert!(plan(chosen).expand("{url}", "").starts_with("amqp://e:"));
}

#[test]
fn artemis_gets_a_warning_that_names_the_option_for_activemq_classic() {
    for image in ["apache/activemq-artemis:2.40.0", "apache/artemis", "quay.io/artemiscloud/activemq-artemis-broker"] {
        let service = format!("\n  mq: {{image: '{image}'}}");
        assert_warns(&read(&[&service], &[]), "--cluster activemq");
        let replaced = read_with(&[&service], &[], &Options { cluster: Some("activemq".into()), ..Options::default() });
        assert_warns(&replaced, "one broker of ActiveMQ with default settings is simulated");
        let plan = plan(replaced);
        assert_eq!((plan.system(), strings(&plan.machines().aliases)), (System::ActiveMq, strings(&["mq"])));
    }
}

/// A service that runs without an image, with further attributes.
fn sleeper(name: &str, attributes: &str) -> String {
    format!("\n  {name}: {{image: debian, command: sleep 9, working_dir: /app, volumes: ['.:/app'], {attributes}}}")
}

#[test]
fn a_job_that_only_its_name_shows_is_announced() {
    for (names, is_job) in
        [("order-create migration-worker", false), ("topics-create create-orders db-init migration-service", true)]
    {
        for name in names.split(' ') {
            let application = read(&[&sleeper(name, "")], &[("a", "")]);
            let is_announced = application.warnings().iter().any(|it| it.text.contains("is assumed to run once"));
            assert_eq!((is_announced, application.summary()[0].1.contains("a job")), (is_job, is_job), "{name}");
            assert_eq!(plan(application).program(name).unwrap().is_job, is_job, "{name}");
        }
    }
}

#[test]
fn each_attribute_that_is_neither_applied_nor_harmless_gets_a_warning() {
    let attributes = [
        ("pre_start", "pre_start: [{command: a}]"),
        ("sysctls", "sysctls: {a: 1}"),
        ("future_key", "future_key: 1"),
        ("deploy.mode", "deploy: {mode: replicated-job}"),
        ("healthcheck.tset", "healthcheck: {tset: a}"),
    ];
    for (key, attribute) in attributes {
        let of_image = |image: &str| format!("\n  s: {{image: '{image}', {attribute}}}");
        for service in [sleeper("s", attribute), of_image("postgres:16"), of_image("rabbitmq:4"), of_image("mailhog")] {
            assert_warns(&read(&[&service], &[("a", "")]), &format!("`{key}` of `s` is not applied"));
        }
    }
    let harmless =
        "labels: [a], x-a: 1, mem_limit: 1g, privileged: false, dns: [], deploy: {resources: {limits: {cpus: 1}}}";
    assert_eq!(read(&[&sleeper("s", harmless)], &[("a", "")]).warnings(), []);
}

#[test]
fn a_mount_whose_files_only_docker_has_gets_a_warning() {
    let mounts = "'.:/app', {type: image, source: 'example/tools:1', target: /tools}, 'old:/old', 'nfs:/nfs'";
    let volumes = "\nvolumes: {old: {external: true}, nfs: {driver_opts: {device: ':/export'}}}";
    let application = read(&[&sleeper("s", "").replace("'.:/app'", mounts), volumes], &[("a", "")]);
    for target in ["/tools", "/old", "/nfs"] {
        assert_warns(&application, &format!("the mount at {target} of `s` begins empty"));
    }
}

#[test]
fn rabbitmq_gets_the_user_and_the_virtual_host_of_its_variables() {
    let service = "
  mq:
    image: rabbitmq:4
    environment: { RABBITMQ_DEFAULT_USER: shop, RABBITMQ_DEFAULT_PASS: 1234, RABBITMQ_DEFAULT_VHOST: orders }";
    assert_eq!(plan(read(&[service], &[])).expand("{url}", ""), "amqp://shop:1234@broker-1:5672/orders");
}

#[test]
fn a_compatible_broker_is_simulated_as_kafka_with_a_warning() {
    let service =
        "\n  panda:\n    image: redpandadata/redpanda\n    command: redpanda start --advertise-kafka-addr panda:29092";
    let application = read(&[service], &[]);
    assert_warns(&application, "one broker of Kafka with default settings");
    assert_eq!(strings(&plan(application).machines().aliases), ["panda", "panda:29092"]);
}

#[test]
fn mounted_definitions_become_queues_and_an_exchange_that_is_not_simulated_gets_a_warning() {
    let service = "\n  mq:\n    image: rabbitmq:4\n    volumes: [./d.json:/etc/rabbitmq/definitions.json]";
    let definitions = r#"{"queues": [{"name": "mail", "vhost": "/", "durable": true,
        "arguments": {"x-message-ttl": 900}}],
        "exchanges": [{"name": "shop", "vhost": "/", "type": "topic"}], "bindings": [{"source": "shop", "vhost": "/",
        "destination": "mail", "destination_type": "queue", "routing_key": "a.#"}]}"#;
    let application = read(&[service], &[("d.json", definitions)]);
    assert!(text(&application).contains("routing_key = \"a.#\""), "{}", text(&application));
    assert!(plan(application).to_toml().contains("x-message-ttl"));
    let policy = r#"{"policies": [{"name": "p", "vhost": "/", "pattern": "^m", "definition": {"max-length": 5}}],"#;
    let with_policy = plan(read(&[service], &[("d.json", &definitions.replacen('{', policy, 1))]));
    assert_eq!(with_policy.queueing().queues[0].integer("x-max-length"), Some(5));
    assert_eq!(with_policy.declared_topology().queues[0].integer("x-max-length"), None);
    let application = read(&[service], &[("d.json", &definitions.replace("\"topic\"", "\"x-delayed-message\""))]);
    assert_warns(&application, "the exchange shop is left out");
    let plan = plan(application);
    assert_eq!((plan.system(), plan.queueing().queues.len()), (System::RabbitMq, 1));
}

#[test]
fn postgres_gets_its_account_settings_port_and_scripts() {
    let attributes = "
    command: postgres -c synchronous_commit=off --max-connections=20 -p 5433 -c config_file=/etc/my.conf
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: '${SECRET}', POSTGRES_INITDB_ARGS: -k }
    networks: { default: { aliases: [Orders.Internal] } }
    volumes: [./sql:/docker-entrypoint-initdb.d, ./z.sql:/docker-entrypoint-initdb.d/0.sql]";
    let files = [(".env", "SECRET=a\"b"), ("sql/2.sql", ""), ("sql/1.sql", ""), ("sql/3.sh", ""), ("z.sql", "")];
    let application = read(&[DATABASE, attributes], &files);
    ["config_file", "POSTGRES_INITDB_ARGS", "sql/3.sh"].iter().for_each(|it| assert_warns(&application, it));
    let server = plan(application).servers.remove(0);
    assert_eq!(account(&server), "shop:a\"b@db:5433/shop");
    assert_eq!(format!("{:?}", server.settings), r#"{"synchronous_commit": "off", "max_connections": "20"}"#);
    assert_eq!(strings(&server.aliases), ["orders.internal"]);
    assert_eq!(server.init, Some(ServerInit::Files(strings(&["../z.sql", "../sql/1.sql", "../sql/2.sql"]))));
}

#[test]
fn each_database_takes_its_account_as_its_image_does() {
    let services = "
  a: { image: 'mysql:8', environment: { MYSQL_ROOT_PASSWORD: r, MYSQL_DATABASE: d } }
  b: { image: mariadb, environment: { MYSQL_ROOT_PASSWORD: r, MYSQL_USER: u, MYSQL_PASSWORD: p } }
  c: { image: redis, command: [sh, -c, 'redis-server --requirepass $$P --save 60 1'], environment: { P: p } }
  d: { image: bitnami/redis, environment: { REDIS_PASSWORD: p } }
  e: { image: mongo, environment: { MONGO_INITDB_ROOT_USERNAME: u, MONGO_INITDB_ROOT_PASSWORD: p } }
  f: { image: postgres, command: psql -h postgres }";
    let servers = plan(read(&[services], &[])).servers;
    let expected = ["root:r@a:3306/d", "u:p@b:3306/test", ":p@c:6379/0", ":p@d:6379/0", "u:p@e:27017/test"];
    assert_eq!(servers.iter().map(account).collect::<Vec<_>>(), expected);
    assert_eq!((&*servers[2].settings["save"], &*servers[3].settings["appendonly"]), ("60 1", "yes"));
}

#[test]
fn a_job_that_others_wait_for_becomes_the_init_of_its_server() {
    let job = "
  prepare: { build: api, command: python3 tables.py, depends_on: [db] }
  api: { build: api, depends_on: { prepare: { condition: service_completed_successfully } } }";
    let files = [("api/Dockerfile", "FROM python\nCOPY . .\nCMD sleep 1"), ("api/tables.py", "")];
    let plan = plan(read(&[DATABASE, job], &files));
    let Some(ServerInit::Command { command, .. }) = &plan.servers[0].init else { panic!("{:?}", plan.servers) };
    assert_eq!((command.join(" "), &*plan.servers[0].program.dir), ("python3 tables.py".to_owned(), "../api"));
    assert!(plan.program("prepare").is_none());
}

#[test]
fn a_command_gets_the_paths_of_this_machine() {
    let cases = [
        ("WORKDIR /app\nCOPY src .\nCMD [\"python\", \"/app/a.py\"]", "api/src/a.py", "../api/src: python3 a.py"),
        (
            "COPY target/*.jar app.jar\nENTRYPOINT java -jar /app.jar",
            "api/target/a-1.jar",
            "../api: java -jar target/a-1.jar",
        ),
        ("COPY . /src\nFROM scratch\nCOPY --from=0 /src/run.sh /\nCMD [\"/run.sh\"]", "api/run.sh", "../api: ./run.sh"),
        (
            "COPY . .\nENTRYPOINT [\"tini\", \"--\"]\nCMD [\"node\", \"dist/main\"]",
            "api/dist/main.js",
            "../api: node dist/main.js",
        ),
        ("COPY . .\nCMD sleep 1 && node a.js $PORT 2>&1", "api/a.js", "../api: sh -c sleep 1 && node a.js $PORT 2>&1"),
    ];
    for (instructions, file, expected) in cases {
        assert_eq!(command(&format!("FROM base\n{instructions}"), &[file]).as_deref(), Ok(expected));
    }
}

#[test]
fn a_command_that_cannot_run_here_is_missing_with_its_reason() {
    let cases = [
        ("CMD [\"uvicorn\", \"a:app\"]", "`uvicorn` is not in PATH"),
        ("COPY target/*.jar a.jar\nCMD java -jar a.jar", "`a.jar` exists only in the image"),
        ("CMD [\"/server\"]", "`/server` exists only in the image"),
        ("CMD go run .", "`go` builds or downloads"),
        ("WORKDIR /app\nCMD cd /app/src && sleep 1", "the container's path /app/src"),
        ("EXPOSE 80", "nor a Dockerfile gives a command"),
    ];
    for (instructions, expected) in cases {
        let reason =
            command(&format!("FROM base\n{instructions}"), &["api/target/a.jar", "api/target/b.jar"]).unwrap_err();
        assert!(reason.contains(expected), "{reason}");
    }
}

#[test]
fn stages_that_copy_from_each_other_many_times_are_searched_quickly() {
    let stage = |index: usize| format!("FROM base\n{}", format!("COPY --from={index} / /\n").repeat(20));
    let dockerfile = format!("FROM base\n{}CMD [\"/server\"]", (0..40).map(stage).collect::<String>());
    assert!(command(&dockerfile, &[]).is_err());
}

#[test]
fn a_service_gets_its_variables_port_replicas_and_a_valid_name() {
    let service = "
  worker-1:
    build: api
    env_file: api.env
    environment: { RULES: /app/rules.json, TOKEN: '${UNSET}', PATH: /opt/bin }
    ports: ['5005:5005', '80:8000']
    deploy: { replicas: 2 }";
    let dockerfile = "FROM base\nENV A=image B=image\nWORKDIR /app\nCOPY . .\nCMD sleep 1";
    let application =
        read(&[service], &[("api/Dockerfile", dockerfile), ("api.env", "B=file"), ("api/rules.json", "")]);
    assert_warns(&application, "is empty in TOKEN of `worker-1`");
    let plan = plan(application);
    let program = plan.program("worker_1").unwrap();
    assert_eq!(format!("{:?}", program.env), r#"{"A": "image", "B": "file", "RULES": "rules.json", "TOKEN": ""}"#);
    assert_eq!(
        (program.port, strings(&program.aliases), plan.services[0].count),
        (Some(8000), strings(&["worker-1", "localhost:80"]), 2)
    );
}

#[test]
fn catchers_become_stubs_and_every_other_service_has_a_line() {
    let services = "
  mail: { image: axllent/mailpit }
  registry:
    image: confluentinc/cp-schema-registry
    environment: { SCHEMA_REGISTRY_LISTENERS: 'http://0.0.0.0:8085' }
  ui: { image: provectuslabs/kafka-ui }
  tests: { image: shop/tests, environment: { INBOX: 'http://mail:8025' } }
  debug: { image: busybox, profiles: [debug] }
  search: { image: 'solr:9' }";
    let mut application = read(&[KAFKA, services], &[]);
    application.set_command("tests", "").unwrap();
    assert_warns(&application, "`search` is left out");
    assert!(["# `ui` is left out", "# `debug` is left out"].iter().all(|line| text(&application).contains(line)));
    let stubs = plan(application).stubs;
    assert_eq!(stubs.iter().map(|it| (&*it.name, it.port)).collect::<Vec<_>>(), [("mail", 1025), ("registry", 8085)]);
}

#[test]
fn the_examples_are_valid_without_their_comment_signs() {
    let application = read(&[DATABASE, "\n  mail: { image: mailhog/mailhog }"], &[]);
    let text = text(&application).replace("# To fill in", "## To fill in");
    let (head, body) = text.split_once("schema = 1").unwrap();
    let plan = parse(&format!("{head}schema = 1{}", body.replace("\n# ", "\n")));
    assert_eq!(
        (plan.expect.flows.len(), &plan.servers[0].queries["stored"]),
        (2, &Query::Text("select id from orders".into()))
    );
}

#[test]
fn a_command_for_a_misspelt_service_a_server_or_a_broker_is_refused() {
    let mut application = read(&[KAFKA, DATABASE, "\n  billing: { image: shop/billing }"], &[]);
    for service in ["biling", "db", "kafka"] {
        assert!(application.set_command(service, "run").is_err(), "{service}");
    }
    application.set_command("billing", "").unwrap();
    assert_eq!(application.missing_commands(), []);
}

#[test]
fn the_name_of_activemq_is_an_alias_without_a_port_so_that_openwire_is_reached() {
    let broker = "\n  activemq:\n    image: apache/activemq-classic:6.1.4\n    ports: ['61616:61616']";
    let worker = "\n  worker:\n    build: .\n    environment: [URL=tcp://activemq:61616]";
    let mut application = read(&[broker, worker], &[("Dockerfile", "FROM eclipse-temurin")]);
    application.set_command("worker", "java -jar w.jar").unwrap();
    assert!(!text(&application).contains("OpenWire"), "{}", text(&application));
    let aliases = plan(application).machines().aliases.clone();
    assert_eq!(aliases.iter().map(|it| (it.host.as_str(), it.port)).collect::<Vec<_>>(), [("activemq", None)]);
}

#[test]
fn each_mount_of_a_service_becomes_a_volume_or_a_warning_and_no_folder_is_shared() {
    let service = "
  api:
    image: node
    working_dir: /app
    command: node a.js
    deploy: { replicas: 2 }
    tmpfs: /run/api
    volumes: [./api:/app, /app/node_modules, spool:/spool, /app/data, ./a.ini:/etc/a.ini:ro, ./absent:/in, /sys/a]";
    let text = text(&read(&[service], &[("api/a.js", ""), ("api/data/old", ""), ("a.ini", "")]));
    assert_eq!(parse(&text).programs().next().unwrap().shared_folders, [""; 0]);
    for part in [
        r#"[".:/app", "/app/data", "../a.ini:/etc/a.ini", "/in", "/run/api", "/spool"]"#,
        "in place of the volume at /app/node_modules",
        "its own copy of the volume `spool`",
        "begins empty, without the files of data",
        "the source of /in is not found",
        "the mount at /sys/a of `api` is not applied",
    ] {
        assert!(text.contains(part), "no `{part}` in {text}");
    }
}

#[test]
fn a_mail_catcher_listens_on_the_port_of_its_variable() {
    let mail = "\n  mail: { image: axllent/mailpit, environment: { MP_SMTP_BIND_ADDR: '0.0.0.0:26' } }";
    assert_eq!(plan(read(&[KAFKA, mail], &[])).stubs[0].port, 26);
}

#[test]
fn a_file_of_variables_that_is_named_again_keeps_its_first_position() {
    let api = "\n  api: { build: ., command: sleep 1, env_file: [a.env, b.env, ./a.env] }";
    let files = [("Dockerfile", "FROM base"), ("a.env", "A=a"), ("b.env", "A=b")];
    assert_eq!(plan(read(&[api], &files)).programs().next().unwrap().env["A"], "b");
}

#[test]
fn a_search_engine_and_clickhouse_get_their_presets() {
    let services = "
  search: { image: 'opensearchproject/opensearch:3', environment: { discovery.type: single-node } }
  events: { image: clickhouse/clickhouse-server, environment: { CLICKHOUSE_USER: app, CLICKHOUSE_PASSWORD: secret, CLICKHOUSE_DB: logs } }";
    let servers = plan(read(&[services], &[])).servers;
    let describe = |it: &Server| format!("{} {}", it.preset.unwrap(), account(it));
    let mut described = Vec::from_iter(servers.iter().map(describe));
    described.sort();
    assert_eq!(described, ["clickhouse app:secret@events:8123/logs", "opensearch :@search:9200/default"]);
}

#[test]
fn a_collector_is_a_service_only_if_it_uses_the_broker() {
    let missing = |attributes: &str| {
        let application = read(&[KAFKA, &format!("\n  indexer: {{ image: 'logstash:9', {attributes} }}")], &[]);
        Vec::from_iter(application.missing_commands().into_iter().map(|it| it.service))
    };
    assert_eq!(missing("environment: { BROKERS: 'kafka:9092' }"), ["indexer"]);
    assert!(missing("").is_empty());
}

#[test]
fn a_gateway_that_has_the_name_of_a_service_leads_to_that_service() {
    let services =
        [DATABASE, &sleeper("web", "extra_hosts: ['sync:host-gateway']"), &sleeper("sync", "network_mode: host")];
    let plan = plan(read(&services, &[("a", "")]));
    assert!(plan.program("sync").is_some() && plan.servers[0].aliases.iter().all(|it| it.host != "sync"));
}

#[test]
fn one_service_keeps_what_it_depends_on_or_names_and_the_jobs_that_prepare_those() {
    let services = [
        sleeper("indexer", "depends_on: [api]"),
        sleeper("api", "environment: { CACHE: 'redis://cache:6379' }"),
        sleeper("api-seed", "depends_on: [api]"),
        sleeper("web", "depends_on: [api]"),
        sleeper("web-seed", "depends_on: [web]"),
        "\n  cache: { image: redis }\n  sessions: { image: redis }".to_owned(),
    ];
    let mut application = read(&[&services.concat()], &[("a", "")]);
    assert!(application.keep_only(&["indxer".into()]).unwrap_err().message.contains("no service `indxer`"));
    application.keep_only(&["indexer".into()]).unwrap();
    let plan = parse(&text(&application));
    let mut kept = Vec::from_iter(plan.all_programs().map(|it| it.service.as_str()));
    kept.sort_unstable();
    assert_eq!(kept, ["api", "api-seed", "cache", "indexer"]);
}
