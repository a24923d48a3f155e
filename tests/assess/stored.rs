//! Checks that the JSON of `assess` keeps what the scripts for an earlier release read.

use std::collections::BTreeSet;

use serde_json::Value;

use super::assess;
use crate::support::Folder;

/// The paths of all fields below a value. The elements of an array share their path.
fn fields(value: &Value, path: &str) -> BTreeSet<String> {
    match value {
        Value::Object(object) => {
            let paths = object.iter().map(|(name, value)| (format!("{path}/{name}"), value));
            paths.flat_map(|(path, value)| fields(value, &path).into_iter().chain([path])).collect()
        }
        Value::Array(elements) => elements.iter().flat_map(|element| fields(element, path)).collect(),
        _ => BTreeSet::new(),
    }
}

#[test]
#[ignore = "slow"]
fn an_assessment_has_the_schema_the_fields_and_the_id_that_earlier_releases_wrote() {
    let folder =
        Folder::with_file("assess-stored", "producer.properties", include_str!("../cases/files/producer.properties"));
    let current = assess(&folder, "producer.properties");
    for text in
        [include_str!("../cases/files/050e878/assess.json"), include_str!("../cases/files/1054a160/assess.json")]
    {
        let stored: Value = serde_json::from_str(text).unwrap();
        assert_eq!(&fields(&stored, "") - &fields(&current, ""), BTreeSet::new());
        assert_eq!(current["schema"], stored["schema"]);
        assert_eq!(current["findings"][0]["id"], stored["findings"][0]["id"]);
    }
}
