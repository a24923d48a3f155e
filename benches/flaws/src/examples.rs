//! A plan that the unit tests share.

use scenario::Scenario;

/// A plan with ZooKeeper and no flaw.
pub fn plan() -> plan::Plan {
    let scenario = Scenario::parse("small.toml", include_str!("../tests/small.toml"), &Default::default()).unwrap();
    scenario.resolve(1, None).unwrap()
}
