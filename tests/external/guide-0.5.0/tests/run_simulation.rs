// tests/run_simulation.rs
#[test]
fn simulated_tests_pass() {
    let mut cargo = std::process::Command::new(env!("CARGO"));
    // With the variables of this package, Cargo would rebuild dependencies that `cargo sim` has built.
    for (name, _) in std::env::vars().filter(|it| it.0.starts_with("CARGO_PKG_")) {
        cargo.env_remove(name);
    }
    assert!(cargo.env_remove("CARGO_MANIFEST_DIR").arg("sim").status().unwrap().success());
}
