//! Programs and servers that run from an image, which has this machine's `bash` and `sleep`. tests/external/images has real servers.

#[path = "../../crates/programs/images/tests/all/layout.rs"]
mod layout;

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use serde_json::{Value, json};

use super::script::{Run, Script};

const SERVICE: &str = r#"
phases = { warmup = "1s", chaos = "4s", settle = "2s" }
expect.never = ["events(fact) > 9"]
[[service]]
name = "app"
image = "./oci"
facts = { said = '(.+)' }
"#;
const KILL: &str = "\n[[fault]]\nat = '1s'\nkind = 'kill-client'\nnode = 'app'\ndown = '1s'";

/// The layers and the configuration of an image whose command runs `script`, and then waits for SIGUSR1.
fn image(script: &str) -> (Vec<Vec<u8>>, Value) {
    let listed = String::from_utf8(Command::new("ldd").arg("/bin/bash").output().unwrap().stdout).unwrap();
    let paths = listed.split_whitespace().filter(|word| word.starts_with('/')).chain(["/bin/bash", "/bin/sleep"]);
    let files = Vec::from_iter(paths.map(|path| (path, fs::read(path).unwrap())));
    let script = format!("trap 'exit 0' USR1\n{script}\nsleep 999 & wait");
    let own = [("home/", ""), ("home/data/", ""), ("home/app.sh", &script), ("etc/passwd", "app:x:7:8::/home:")];
    let layers = vec![
        layout::archive(&Vec::from_iter(files.iter().map(|(path, content)| (*path, &content[..])))),
        layout::archive(&own.map(|(path, text)| (path, text.as_bytes()))),
    ];
    let config = json!({"Entrypoint": ["bash"], "Cmd": ["app.sh", "{node}"], "Env": ["A=image"], "User": "app", "WorkingDir": "/home", "StopSignal": "SIGUSR1"});
    (layers.clone(), layout::configuration(&layers, config))
}

fn build(script: &Script, text: &str) {
    let (layers, configuration) = image(text);
    layout::write_layout(&script.path("service/oci"), &layers, &configuration);
}

fn with_image(name: &str, text: &str, scenario: &str) -> Script {
    let script = Script::new(&format!("image-{name}"), "bound", scenario);
    build(&script, text);
    script
}

/// Runs a command with a cache of its own. The only `docker` is that in the script's folder.
fn odradek(script: &Script, arguments: &str) -> Run {
    let mut command = script.command_with(&Vec::from_iter(arguments.split(' ')));
    command.env("XDG_CACHE_HOME", script.path("cache")).env("JAVA_HOME", "/host");
    script.finish(command.env("ODRADEK_IMAGE_TOOL", "docker").env("PATH", script.path("")).output().unwrap())
}

#[test]
#[ignore = "slow"]
fn the_image_gives_the_command_the_variables_the_user_the_folder_and_the_signal_unless_the_scenario_does() {
    let text = "echo $1 $A$JAVA_HOME $EUID $HOME $PWD $(($$ == 1))";
    let run = odradek(&with_image("defaults", text, SERVICE), "run s.toml");
    run.assert_ends(0, &["unpacking layer 2 of 2", "PASS"]);
    assert_eq!((run.lines(), run.warnings()), (vec!["{node} image 7 /home /home 1".to_owned()], vec![]));

    let keys = "entrypoint = ['bash', '/home/app.sh']\ncommand = ['{node}']\nenv.A = 'own'\nrun_as = '9'\nworkdir = '/new'\n\
                init_process = true\nstop_signal = 'SIGHUP'";
    let run = odradek(&with_image("keys", text, &format!("{SERVICE}{keys}")), "run s.toml");
    assert_eq!(run.lines(), ["app-0 own 9 / /new 0"], "{}", run.text);
    assert!(run.processes()[1].contains("signal 1"), "{:?}", run.processes());
}

#[test]
#[ignore = "slow"]
fn a_restart_keeps_all_files_and_a_new_container_only_volumes_and_binds() {
    let text = "for file in own data/a /etc/bound; do echo -n + >>$file; done; echo $(<own) $(<data/a) $(</etc/bound)";
    for (recreate, second) in [(false, "++ ++ bound++"), (true, "+ ++ bound++")] {
        let scenario = format!("{SERVICE}recreate = {recreate}\nvolumes = ['/home/data', 'app.sh:/etc/bound']{KILL}");
        let script = with_image(&format!("recreate-{recreate}"), text, &scenario);
        assert_eq!(odradek(&script, "run s.toml").lines(), ["+ + bound+", second]);
        assert_eq!(fs::read_to_string(script.path("service/app.sh")).unwrap(), "bound");
    }
}

#[test]
#[ignore = "slow"]
fn a_power_loss_spares_the_files_of_the_first_start_of_a_server_and_takes_later_ones() {
    let text = "[ -e first ] || { echo a >first; sleep 1 && echo b >later & }; echo ready";
    let scenario = r#"
        phases = { warmup = "1s", chaos = "4s", settle = "2s" }
        server = [{ name = "db", image = "./oci", port = 1, ready = "ready", queries.file = ["bash", "-c", "echo $(<first) *"] }]
        fault = [{ at = "1s", kind = "power-loss", node = "db", keep = "none", down = "1s" }]"#;
    let run = odradek(&with_image("power", text, scenario), "run s.toml");
    assert_eq!(run.facts(), ["file a app.sh data first"], "{}", run.text);
}

#[test]
#[ignore = "slow"]
fn the_cached_init_of_a_server_is_repeated_when_a_bound_file_changes() {
    let scenario = r#"
        phases = { warmup = "1s", chaos = "1s", settle = "1s" }
        [[server]]
        name = "db"
        image = "./oci"
        port = 1
        health = ["bash", "-c", "test -e started"]
        volumes = ["app.sh:/seed"]
        init.command = ["bash", "-c", "echo init >>rows"]
        queries.row = ["bash", "-c", "echo $(<rows) $(</seed)"]"#;
    let script = with_image("init", ": >started", scenario);
    for text in ["first", "first", "second"] {
        fs::write(script.path("service/app.sh"), text).unwrap();
        let run = odradek(&script, "run s.toml");
        assert_eq!(run.facts(), [format!("row init {text}")], "{}", run.text);
    }
    assert_eq!(fs::read_dir(script.path("cache/odradek/servers")).unwrap().count(), 2);
}

#[test]
#[ignore = "slow"]
fn a_rebuilt_image_is_named_by_replay_and_no_stored_result_stands_for_it() {
    let script = with_image("rebuilt", "echo first", SERVICE);
    odradek(&script, "run s.toml").assert_ends(0, &[]);
    let plan = fs::read_to_string(script.path("service/runs/s/1/plan.toml")).unwrap();
    odradek(&script, "sweep s.toml --variant written --seeds 1..2 --allow-incomplete").assert_ends(0, &["1 passed"]);
    fs::remove_dir_all(script.path("service/oci")).unwrap();
    odradek(&script, "replay runs/s/1").assert_ends(0, &["the recorded version runs from the cache"]);
    odradek(&script, "run s.toml").assert_ends(2, &["image `./oci` of `app`: cannot read"]);
    build(&script, "exit 3");
    assert!(
        odradek(&script, "replay runs/s/1")
            .text
            .contains("an image has changed since this run was recorded: ./oci was sha256:")
    );
    odradek(&script, "sweep s.toml --variant written --seeds 1..2").assert_ends(1, &["FAIL"]);
    let cached = plan.split('"').find(|part| part.starts_with("sha256:")).unwrap();
    for digest in [&layout::digest(b""), cached] {
        odradek(&script, &format!("run s.toml --set service.app.digest=\"{digest}\""))
            .assert_ends(2, &["its digest is"]);
    }

    assert_eq!(odradek(&script, "images").text.matches("sha256:").count(), 2);
    odradek(&script, "images other").assert_ends(2, &["it is not in the cache"]);
    odradek(&script, "images --clean").assert_ends(0, &["removed"]);
    assert_eq!(fs::read_dir(script.path("cache/odradek/images")).unwrap().count(), 0);
}

#[test]
#[ignore = "slow"]
fn new_uses_the_images_that_docker_has_and_prints_the_command_for_the_others() {
    let (script, (layers, configuration)) =
        (Script::new("image-tag", "", &SERVICE.replace("./oci", "service-app")), image("echo tagged"));
    fs::write(script.path("saved.tar"), layout::saved(&layers, &configuration)).unwrap();
    let docker = r#"#!/bin/sh
        case $* in
          "image inspect "*" service-app") echo 1 ;;
          "save "*" service-app:latest") /bin/mv ../saved.tar "${2#*=}" ;;
          *) echo No such image >&2; exit 1 ;;
        esac"#;
    fs::write(script.path("docker"), docker)
        .and_then(|()| fs::set_permissions(script.path("docker"), PermissionsExt::from_mode(0o755)))
        .unwrap();
    fs::write(
        script.path("service/compose.yml"),
        "services: {app: {build: .}, web: {build: .}, db: {image: postgres}}",
    )
    .unwrap();
    let advice = "docker compose -f compose.yml pull db && docker compose -f compose.yml build web";
    odradek(&script, "new a --from compose.yml").assert_ends(2, &["No such image", advice]);
    odradek(&script, "new a --from compose.yml --command web=")
        .assert_ends(0, &["app [[service]], from the image service-app"]);
    odradek(&script, "new b --from compose.yml --command web= --no-images").assert_ends(2, &["--command app="]);
    assert_eq!(odradek(&script, "run s.toml").lines(), ["tagged"]);
}

#[test]
fn settings_that_a_shell_would_not_pass_to_the_server_are_refused() {
    let server = "[[server]]\nname = 'db'\npreset = 'redis'\nimage = './oci'\ncommand = ['sh', '-c', 'redis-server']";
    let script = with_image("shell", "", &format!("{SERVICE}{server}\nsettings.appendonly = 'yes'"));
    odradek(&script, "run s.toml").assert_ends(2, &["its `settings` would not reach the server"]);
}
