//! Checks `--original` and `odradek install` as far as they need no real release.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use super::outputs::{TINY, with_tiny};
use crate::support::{Folder, assert_contains, command, printed};

/// Runs the program with its releases and its PATH inside the folder, asserts its exit status, and returns its output.
fn assert_status(folder: &Folder, arguments: &str, status: i32) -> String {
    let mut command = command(&folder.0, &arguments.split(' ').collect::<Vec<_>>());
    let output = command.env("ODRADEK_ORIGINALS", folder.0.join("all")).env("PATH", folder.0.join("bin")).output();
    let output = output.unwrap();
    assert_eq!(output.status.code(), Some(status), "{arguments}: {}", printed(&output));
    printed(&output)
}

fn assert_refused(folder: &Folder, arguments: &str, expected: &str) {
    let error = assert_status(folder, arguments, 2);
    assert!(error.contains(expected) && error.contains("help: "), "{arguments}: {error}");
}

#[test]
#[ignore = "slow"]
fn install_calls_maven_once_with_strict_checksums_and_lists_the_release() {
    let folder = with_tiny("install");
    assert_refused(&folder, "install kafka 3.9.1", "mvn not found");
    assert_refused(&folder, "install rabbitmq 4.2.5", "none of micromamba, mamba and conda");
    assert_refused(&folder, "install kafka ../3.9.1", "invalid version");
    assert!(assert_status(&folder, "install", 0).contains("no release is installed"));

    let maven = folder.0.join("bin/mvn");
    folder.write("bin/mvn", "");
    let script = "#!/bin/sh\nPATH=/bin:/usr/bin\ngrep -q '>3.9.1<' pom.xml || { echo '[ERROR] Failed: not found'; exit 1; }\n\
                  echo $* | grep -q -e '--strict-checksums -Dmaven.repo.local=' || exit 1\n\
                  mkdir jars && touch jars/kafka_2.13-3.9.1.jar\n";
    fs::write(&maven, script).unwrap();
    fs::set_permissions(&maven, fs::Permissions::from_mode(0o755)).unwrap();
    assert_refused(&folder, "install kafka 3.9.99", "Failed: not found");
    assert!(assert_status(&folder, "install kafka 3.9.1", 0).contains("run mail --original 3.9.1"));
    fs::remove_file(maven).unwrap();
    assert!(assert_status(&folder, "install kafka 3.9.1", 0).contains("is already installed"));
    let listed = assert_status(&folder, "install", 0);
    assert!(listed.starts_with("kafka     3.9.1") && listed.lines().count() == 1, "{listed}");
}

#[test]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn a_missing_release_is_refused_before_anything_is_written() {
    let folder = with_tiny("missing-release");
    for command in ["run", "check", "test", "sweep --seeds 2", "shrink"] {
        assert_refused(&folder, &format!("{command} tiny.toml --original 3.9.1"), "run `odradek install kafka 3.9.1`");
    }
    assert_refused(&folder, "run tiny.toml --original none", "cannot read the original");
    assert!(!folder.0.join("runs/tiny").exists() && !folder.0.join("runs/sweep").exists());
}

#[test]
fn commands_that_need_the_built_in_brokers_refuse_an_original() {
    let folder = with_tiny("needs-built-in");
    assert_refused(&folder, "sweep tiny.toml --guided --seeds 2 --original 3.9.1", "--guided needs the events");
    assert_refused(&folder, "serve --scenario tiny.toml --set original.release=3.9.1", "`serve` starts the built-in");
}

#[test]
fn a_release_of_another_kind_of_broker_names_the_variant_that_fits() {
    let folder = with_tiny("fitting-variant");
    folder.write("all/activemq-6.3.3/activemq-broker-6.3.3.jar", "");
    let variant =
        |name: &str, keys: &str| format!("[[variant]]\nname = \"{name}\"\ncluster = {{ {keys}, brokers = 1 }}\n");
    let variants = variant("k", "zookeepers = 1") + &variant("a", "system = \"activemq\"");
    folder.write("both.toml", format!("schema = 1\nname = \"both\"\nintent = \"i\"\n{variants}"));
    assert_refused(&folder, "run both.toml --variant k --original 6.3.3", "help: add --variant a");
    assert_refused(&folder, "test tiny.toml --original 6.3.3", "no scenario is left");
}

#[test]
fn the_option_is_relative_to_the_current_folder_and_the_key_to_the_scenario() {
    let folder = with_tiny("relative-release");
    folder.write("inner/tiny.toml", format!("{TINY}[original]\nrelease = \"kafka\"\n"));
    folder.write("server.properties", "num.network.threads=2\nlisteners=SSL://:9093\n");
    let root = folder.0.canonicalize().unwrap().display().to_string();
    let plan = |options: &str| assert_status(&folder, &format!("plan inner/tiny.toml {options}"), 0);
    assert!(plan("--original kafka").contains(&format!("original  {root}/kafka\n")));
    let with_file = plan("--properties server.properties");
    assert_contains(&with_file, &[&format!("original  {root}/inner/kafka\npassed    num.network.threads\n")]);
    assert!(
        with_file.contains("ignored: listeners") && !with_file.contains("properties: not simulated"),
        "{with_file}"
    );
}
