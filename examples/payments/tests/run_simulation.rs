//! Makes plain `cargo test` run the simulated tests too.

#[test]
fn simulated_tests_pass() {
    assert!(std::process::Command::new(env!("CARGO")).arg("sim").status().unwrap().success());
}
