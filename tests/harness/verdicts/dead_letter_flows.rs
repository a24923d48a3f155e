//! Checks that a flow tells an input that its service dead-lettered from one that is missing.

use ::outcome::Verdict::{Fail, Pass};

use super::{assert_verdict, outcome};

const CASE: &str = "flow-with-dead-letter-topic";

#[test]
#[ignore = "slow"]
fn an_input_in_the_dead_letter_topic_is_dead_lettered() {
    assert_verdict(&outcome(CASE, "", &[]), Pass, &["1 dead-lettered as `allow` permits"]);
    assert_verdict(&outcome(CASE, "", &["expect.allow=[]"]), Fail, &["`o-5`", "c dead-lettered it to d"]);
}

#[test]
#[ignore = "slow"]
fn an_input_that_passed_through_a_retry_topic_is_dead_lettered() {
    let set = [
        "topic=[{ name = 't' }, { name = 'u' }, { name = 'd' }, { name = 'r' }]",
        "processor.c.retry_topics=[{ topic = 'r', delay = '1s' }]",
    ];
    assert_verdict(&outcome(CASE, "", &set), Pass, &["1 dead-lettered as `allow` permits"]);
}
