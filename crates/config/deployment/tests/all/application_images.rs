//! Tests the scenarios for services that run from their images, and the parts of compose files that those depend on.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use ::plan::{ServerInit, System};
use odradek_deployment::Options;
use odradek_deployment::application::{Application, FoundImage};
use odradek_deployment::listed_files;

use crate::application::{DATABASE, KAFKA, assert_warns, command, parse, plan, read, strings, text};

/// The application with all images, each of which exposes port 9000.
fn with_images(services: &[&str], files: &[(&str, &str)]) -> Application {
    let mut application = read(services, files);
    application.use_images(&mut |wanted| {
        let mut found = FoundImage::default();
        (found.name, found.ports, found.health_test) = (wanted.name.clone(), vec![9000], strings(&["CMD", "check"]));
        Some(found)
    });
    assert_eq!(application.missing_commands(), []);
    application
}

#[test]
fn an_entry_point_of_one_empty_word_removes_that_of_the_image() {
    let plan = parse(&text(&with_images(&["\n  api: {image: shop, entrypoint: [''], command: [serve]}"], &[])));
    assert_eq!(plan.programs().next().unwrap().container.as_ref().unwrap().entrypoint, Some(Vec::new()));
}

#[test]
fn services_and_servers_keep_their_commands_mounts_and_order_in_their_images() {
    let services = "
  db: {image: postgres:16, command: -c fsync=off, volumes: ['./a.sql:/docker-entrypoint-initdb.d/a.sql']}
  s3: {image: minio/minio, command: server /data}
  migrate: {build: ., command: migrate, depends_on: [db]}
  proxy: {image: nginx, depends_on: {api: {condition: service_healthy}}}
  api:
    build: .
    user: '7'
    init: true
    stop_grace_period: 1m30s
    secrets: [key]
    healthcheck: {test: curl localhost || exit 1}
    depends_on: {migrate: {condition: service_completed_successfully}, s3: {condition: service_healthy}}
secrets: {key: {file: key.txt}}
name: shop";
    let application = with_images(&[services], &[("a.sql", ""), ("key.txt", "")]);
    let plan = parse(&text(&application));
    let programs: Vec<_> = plan.programs().collect();
    let ([db, s3], [migrate, proxy, api]) = (&plan.servers[..], &programs[..]) else {
        panic!("{}", text(&application))
    };
    assert_eq!(
        (db.program.described_words().join(" "), db.program.volumes.len(), &db.init),
        ("image postgres:16 -c fsync=off".into(), 1, &None)
    );
    assert_eq!((s3.port, &s3.program.health, migrate.is_job, migrate.port), (9000, &strings(&["check"]), true, None));
    assert_eq!(
        [&proxy.depends_on, &api.depends_on, &api.health].map(|it| it.join(" ")),
        ["api", "migrate", "/bin/sh -c curl localhost || exit 1"]
    );
    let keys = api.container.as_ref().unwrap();
    assert_eq!(
        (&*keys.image, keys.run_as.as_deref(), keys.init_process, api.grace.millis()),
        ("shop-api", Some("7"), true, 90_000)
    );
    assert_eq!((api.volumes["/run/secrets/key"].as_deref(), application.warnings()), (Some("./key.txt"), vec![]));
}

#[test]
fn words_and_variables_have_the_values_that_compose_gives_them() {
    let service = "
  app:
    image: app
    command: '--bind #.created $NONE --verbose'
    env_file: [one.env, two.env, {path: raw.env, format: raw}]
    environment: {GROUP: '${COMPOSE_PROJECT_NAME}-app', TOPIC: '${PREFIX}orders', BARE: null}
name: depot";
    let one = "PEM=\"a\\nb\\$c\"\nSINGLE='a\\\\b'\nTAG\nHOST=db";
    let application = with_images(
        &[service],
        &[(".env", "TAG=7"), ("one.env", one), ("two.env", "URL=//$HOST"), ("raw.env", "RAW=\"a\" #$$")],
    );
    assert_warns(&application, "the variable PREFIX has no value, and is empty in TOPIC");
    let app = plan(application).programs().next().unwrap().clone();
    assert_eq!(app.command, ["--bind", "#.created", "--verbose"]);
    assert_eq!(
        Vec::from_iter(app.env.values()),
        ["depot-app", "db", "a\nb$c", "\"a\" #$$", "a\\\\b", "7", "orders", "//db"]
    );
}

#[test]
fn a_command_is_found_behind_an_init_a_built_in_or_the_entry_point_of_its_base() {
    let cases = [
        ("gcr.io/distroless/nodejs22", r#"CMD ["main.js"]"#, "node main.js"),
        ("node", r#"CMD ["dumb-init", "node", "main.js"]"#, "node main.js"),
        ("node", "CMD ulimit -n 9 && exec node main.js", "sh -c ulimit -n 9 && exec node main.js"),
        ("node AS base", "CMD [\"--dev\"]\nFROM base\nENTRYPOINT [\"node\", \"main.js\"]", "node main.js"),
    ];
    for (base, rest, expected) in cases {
        assert_eq!(
            command(&format!("FROM {base}\nWORKDIR /app\nCOPY . .\n{rest}"), &["api/main.js"]),
            Ok(format!("../api: {expected}"))
        );
    }
}

#[test]
fn a_built_broker_a_server_behind_its_entry_script_and_debeziums_database_are_recognised() {
    let services = "
  bus: {build: ., image: shop/bus}
  cache: {image: redis, command: [sh, -c, docker-entrypoint.sh --save 60 1 --save 9 2]}
  db: {image: debezium/postgres:15}";
    let application = read(&[services], &[("Dockerfile", "FROM apache/kafka:4.0.0")]);
    assert_eq!(application.system(), Some(System::Kafka));
    let servers = plan(application).servers;
    assert_eq!([&servers[0].settings["save"], &servers[1].settings["wal_level"]], ["60 1 9 2", "logical"]);
}

#[test]
fn published_ports_at_the_gateway_and_external_links_become_aliases() {
    let kafka = KAFKA.replace("localhost:19092", "host.docker.internal:9092");
    let app = "\n    ports: ['15432:5432']\n  app: {image: app, external_links: ['db:sql', 'events:bus', 'gone:far']}";
    let application = with_images(&[&kafka, DATABASE, app], &[]);
    assert_warns(&application, "the link to `gone` leads out");
    let plan = plan(application);
    assert_eq!(strings(&plan.servers[0].aliases), ["sql", "localhost:15432", "host.docker.internal:15432"]);
    assert_eq!(
        strings(&plan.machines().aliases),
        ["bus", "events", "kafka", "kafka:29092", "host.docker.internal:9092"]
    );
}

#[test]
fn the_content_of_a_config_becomes_a_file() {
    let config =
        "\n    configs: [{source: a, target: /docker-entrypoint-initdb.d/1.sql}]\nconfigs: {a: {content: select 1}}";
    let application = read(&[DATABASE, config], &[]);
    let (path, content) = application.files().clone().pop_first().unwrap();
    assert_eq!((&*content, application.warnings()), ("select 1", vec![]));
    assert_eq!(plan(application).servers[0].init, Some(ServerInit::Files(vec![format!("../{}", path.display())])));
}

#[test]
fn the_files_of_a_folder_are_those_of_compose_file() {
    let files = BTreeMap::from([(PathBuf::from("shop/.env"), "COMPOSE_FILE=a.yaml:b.yaml".to_owned())]);
    assert_eq!(
        listed_files(Path::new("shop"), &files, &Options::default()),
        ["shop/a.yaml", "shop/b.yaml"].map(PathBuf::from)
    );
}

#[test]
fn a_worker_is_no_job_although_its_name_has_the_word_of_one() {
    let plan =
        parse(&text(&with_images(&["\n  create-user-worker: {build: .}\n  api-init: {build: .}\nname: shop"], &[])));
    assert_eq!(Vec::from_iter(plan.programs().map(|it| it.is_job)), [false, true]);
}
