//! Tests `odradek new --from`.

use std::fs;

use crate::support::{Folder, odradek};

const COMPOSE: &str = "services:\n  mq:\n    image: rabbitmq:4\n  api:\n    image: shop/api\n";

/// The exit status, and standard output followed by standard error.
fn new(folder: &Folder, arguments: &[&str]) -> (Option<i32>, String) {
    let output = odradek(&folder.0, &[&["new", "shop"], arguments].concat());
    (output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

#[test]
fn a_missing_command_is_listed_and_an_existing_scenario_is_kept() {
    let folder = Folder::new("compose-missing");
    fs::write(folder.0.join("compose.yml"), COMPOSE).unwrap();
    let (status, text) = new(&folder, &["--from", "compose.yml"]);
    assert!(status == Some(2) && text.contains("--command api=\"COMMAND\""), "{text}");
    assert!(!folder.0.join("scenarios").exists());

    let (status, text) = new(&folder, &["--from", "compose.yml", "--command", "api=sleep 9"]);
    assert!(status == Some(0) && text.contains("api  [[service]], sleep 9"), "{text}");
    assert!(odradek(&folder.0, &["plan", "scenarios/shop.toml", "--variant", "search"]).status.success());

    let (status, text) = new(&folder, &["--from", "compose.yml", "--command", "api=other"]);
    assert!(status == Some(2) && text.contains("exists already"), "{text}");
    assert!(fs::read_to_string(folder.0.join("scenarios/shop.toml")).unwrap().contains("[\"sleep\", \"9\"]"));
}

#[test]
fn a_folder_stands_for_its_compose_file_and_override_in_any_encoding() {
    let folder = Folder::new("compose-folder");
    let units = "\u{feff}".encode_utf16().chain(COMPOSE.replace('\n', "\r\n").encode_utf16().collect::<Vec<_>>());
    fs::write(folder.0.join("docker-compose.yml"), units.flat_map(u16::to_le_bytes).collect::<Vec<_>>()).unwrap();
    fs::write(folder.0.join("docker-compose.override.yml"), "services:\n  api:\n    environment: [A=$B]\n").unwrap();
    let (status, text) = new(&folder, &["--from", ".", "--var", "B=é", "--command", "api=sleep 9"]);
    assert_eq!(status, Some(0), "{text}");
    assert!(fs::read_to_string(folder.0.join("scenarios/shop.toml")).unwrap().contains("{ A = \"é\" }"));
}

#[test]
fn services_are_killed_before_the_broker_restarts_so_that_no_kill_repairs_a_lost_connection() {
    let folder = Folder::new("compose-order");
    fs::write(folder.0.join("compose.yml"), COMPOSE).unwrap();
    assert_eq!(new(&folder, &["--from", "compose.yml", "--command", "api=sleep 9"]).0, Some(0));
    let text = fs::read_to_string(folder.0.join("scenarios/shop.toml")).unwrap();
    let plan = scenario::Scenario::parse("shop.toml", &text).unwrap().resolve(1, None).unwrap();
    let time = |kind| match plan.faults.iter().rfind(|fault| fault.kind.name() == kind).unwrap().trigger {
        scenario::Trigger::At(time) => time,
        _ => panic!("{kind} has no time"),
    };
    assert!(time("kill-client") < time("shutdown"));
}
