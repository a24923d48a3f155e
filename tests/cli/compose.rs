//! Tests `odradek new --from`.

use crate::support::{Folder, odradek, printed, resolve_text};

const COMPOSE: &str = "services:\n  mq:\n    image: rabbitmq:4\n  api:\n    image: shop/api\n";

/// The exit status, and standard output followed by standard error.
fn new(folder: &Folder, arguments: &[&str]) -> (Option<i32>, String) {
    let output = odradek(&folder.0, &[&["new", "shop"], arguments].concat());
    (output.status.code(), printed(&output))
}

#[test]
fn a_missing_command_is_listed_and_an_existing_scenario_is_kept() {
    let folder = Folder::with_file("compose-missing", "compose.yml", COMPOSE);
    let (status, text) = new(&folder, &["--from", "compose.yml"]);
    assert!(status == Some(2) && text.contains("--command api=\"COMMAND\""), "{text}");
    assert!(!folder.0.join("scenarios").exists());

    let (status, text) = new(&folder, &["--from", "compose.yml", "--command", "api=sleep 9"]);
    assert!(status == Some(0) && text.contains("api  [[service]], sleep 9"), "{text}");
    assert!(odradek(&folder.0, &["plan", "scenarios/shop.toml", "--variant", "search"]).status.success());

    let (status, text) = new(&folder, &["--from", "compose.yml", "--command", "api=other"]);
    assert!(status == Some(2) && text.contains("exists already"), "{text}");
    assert!(folder.read("scenarios/shop.toml").contains("[\"sleep\", \"9\"]"));
}

#[test]
fn a_folder_stands_for_its_compose_file_and_override_in_any_encoding() {
    let folder = Folder::new("compose-folder");
    let units = "\u{feff}".encode_utf16().chain(COMPOSE.replace('\n', "\r\n").encode_utf16().collect::<Vec<_>>());
    folder.write("docker-compose.yml", units.flat_map(u16::to_le_bytes).collect::<Vec<_>>());
    folder.write("docker-compose.override.yml", "services:\n  api:\n    environment: [A=$B]\n");
    let (status, text) = new(&folder, &["--from", ".", "--var", "B=é", "--command", "api=sleep 9"]);
    assert_eq!(status, Some(0), "{text}");
    assert!(folder.read("scenarios/shop.toml").contains("{ A = \"é\" }"));
}

#[test]
fn a_compose_file_or_its_variables_in_cp949_are_refused_with_the_name_of_the_file() {
    for (name, start) in [("compose.yml", COMPOSE), (".env", "")] {
        let folder = Folder::with_file("compose-cp949", "compose.yml", COMPOSE);
        folder.write(name, [start.as_bytes(), b"# \xbe\xc8\xb3\xe7\xc7\xcf\xbc\xbc\xbf\xe4\n"].concat());
        let expected = format!("{name}: line {} is not UTF-8", start.lines().count() + 1);
        for arguments in [&["new", "shop", "--from", "compose.yml"][..], &["assess", "compose.yml"], &["assess", "."]] {
            let output = odradek(&folder.0, arguments);
            let text = printed(&output);
            assert!(output.status.code() == Some(2) && text.contains(&expected), "{arguments:?}: {text}");
        }
    }
}

#[test]
fn an_env_file_is_utf_8_even_if_it_is_named_like_properties() {
    let folder = Folder::with_file("compose-env-file", "compose.yml", COMPOSE);
    folder.write("compose.override.yml", "services:\n  api:\n    env_file: api.properties\n");
    folder.write("api.properties", "GREETING=안녕\n");
    let (status, text) = new(&folder, &["--from", ".", "--command", "api=sleep 9"]);
    assert_eq!(status, Some(0), "{text}");
    assert!(folder.read("scenarios/shop.toml").contains("GREETING = \"안녕\""));
}

#[test]
fn services_are_killed_before_the_broker_restarts_so_that_no_kill_repairs_a_lost_connection() {
    let folder = Folder::with_file("compose-order", "compose.yml", COMPOSE);
    assert_eq!(new(&folder, &["--from", "compose.yml", "--command", "api=sleep 9"]).0, Some(0));
    let text = folder.read("scenarios/shop.toml");
    let plan = resolve_text(&text, &[], 1);
    let time = |kind| match plan.faults.iter().rfind(|fault| fault.kind.name() == kind).unwrap().trigger {
        plan::Trigger::At(time) => time,
        _ => panic!("{kind} has no time"),
    };
    assert!(time("kill-client") < time("shutdown"));
}

#[test]
fn long_variables_and_commands_are_broken_into_lines_of_at_most_120_characters() {
    let long = "word ".repeat(40) + "end";
    let compose = format!("{COMPOSE}    environment: {{ A: {long}, B: {long} }}\n");
    let folder = Folder::with_file("compose-width", "compose.yml", &compose);
    assert_eq!(new(&folder, &["--from", "compose.yml", "--command", &format!("api=echo {long}")]).0, Some(0));
    let text = folder.read("scenarios/shop.toml");
    assert!(text.lines().all(|line| line.chars().count() <= 120), "{text}");
    assert!(resolve_text(&text, &[], 1).to_toml().contains(&long));
}
