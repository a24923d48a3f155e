//! Responds to the requests of Confluent's REST API that serializers and deserializers send.

use serde_json::{Value, json};
use strings::percent_decode;

use super::{Decoder, Reference, Registry, Schema};

/// The registry accepts every new version of a subject.
const DEFAULT_LEVEL: &str = "NONE";
const LEVELS: [&str; 7] =
    ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];
const SCHEMA_TYPES: [&str; 3] = ["AVRO", "JSON", "PROTOBUF"];

/// The response to a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    /// HTTP's status code.
    pub status: u16,
    /// The JSON body.
    pub body: String,
    /// The part of the request that a real registry would have handled.
    pub unsupported: Option<Unsupported>,
    /// The subject and the reason, if the request has registered a schema with which nothing can be decoded.
    pub unreadable_schema: Option<String>,
}

/// A feature that the registry lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unsupported {
    /// The request's method and path.
    Route,
    /// The check that a new version of a subject is compatible with the earlier ones.
    Compatibility,
}

/// Confluent's `error_code`, which begins with the status, and its `message`.
struct Error(u32, &'static str);

const UNKNOWN_ROUTE: Error = Error(404, "HTTP 404 Not Found");
const SUBJECT_NOT_FOUND: Error = Error(40401, "Subject not found.");
const VERSION_NOT_FOUND: Error = Error(40402, "Version not found.");
const SCHEMA_NOT_FOUND: Error = Error(40403, "Schema not found");
const NO_SUBJECT_LEVEL: Error = Error(40408, "Subject does not have subject-level compatibility configured");
const INVALID_SCHEMA: Error = Error(42201, "Invalid schema");
const INVALID_VERSION: Error = Error(42202, "The specified version is not a valid version id");
const INVALID_LEVEL: Error = Error(42203, "Invalid compatibility level");

impl Registry {
    /// Handles a request. `target` is its path and query.
    pub fn respond(&mut self, method: &str, target: &str, body: &[u8]) -> Response {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let segments = path.split('/').filter(|segment| !segment.is_empty());
        let segments: Vec<_> = segments.map(percent_decode).collect();
        let segments: Vec<&str> = segments.iter().map(AsRef::as_ref).collect();
        let (query, body): (Vec<&str>, _) =
            (query.split('&').collect(), serde_json::from_slice(body).unwrap_or_default());
        let (unchecked_versions, known) = (self.unchecked_versions(), self.schemas.len());
        match self.route(method, &segments, &query, &body) {
            Ok(body) => {
                let unsupported =
                    (self.unchecked_versions() > unchecked_versions).then_some(Unsupported::Compatibility);
                let error = self.schemas.get(known).and_then(|schema| schema.decoder.as_ref().err());
                let unreadable_schema = body["subject"].as_str().zip(error).map(|(it, error)| format!("{it}: {error}"));
                Response { status: 200, body: body.to_string(), unsupported, unreadable_schema }
            }
            Err(Error(code, message)) => Response {
                status: if code < 1_000 { code } else { code / 100 } as u16,
                body: json!({ "error_code": code, "message": message }).to_string(),
                unsupported: (code == UNKNOWN_ROUTE.0).then_some(Unsupported::Route),
                unreadable_schema: None,
            },
        }
    }

    /// The number of versions that a real registry would have compared with an earlier one. Its default level is BACKWARD.
    fn unchecked_versions(&self) -> usize {
        let level = |subject: &str| self.levels.get(subject).or(self.levels.get(""));
        let checked = self.subjects.iter().filter(|(subject, _)| level(subject).is_none_or(|level| level != "NONE"));
        checked.map(|(_, versions)| versions.len() - 1).sum()
    }

    fn route(&mut self, method: &str, path: &[&str], query: &[&str], body: &Value) -> Result<Value, Error> {
        let is_serialized = query.contains(&"format=serialized");
        match (method, path) {
            ("GET", []) => Ok(json!({})),
            ("GET", ["schemas", "types"]) => Ok(json!(SCHEMA_TYPES)),
            ("GET", ["schemas", "ids", id]) => Ok(describe(self.schema_of(id)?.1, is_serialized)),
            ("GET", ["schemas", "guids", guid]) => {
                let schema = guid.parse().ok().and_then(|guid| self.schema_with_guid(guid));
                Ok(describe(schema.ok_or(SCHEMA_NOT_FOUND)?, is_serialized))
            }
            ("GET", ["schemas", "ids", id, list @ ("subjects" | "versions")]) => {
                let id = self.schema_of(id)?.0;
                let uses = self.subjects.iter().filter_map(|(subject, ids)| {
                    let version = ids.iter().position(|it| *it == id)? + 1;
                    Some(if *list == "subjects" {
                        json!(subject)
                    } else {
                        json!({ "subject": subject, "version": version })
                    })
                });
                Ok(uses.collect())
            }
            // Serializers look for a subject that is associated with their topic, before they use `TOPIC-value`.
            ("GET", ["associations", "resources", _, _]) => Ok(json!([])),
            ("GET", ["subjects"]) => {
                let prefix =
                    percent_decode(query.iter().find_map(|it| it.strip_prefix("subjectPrefix=")).unwrap_or_default());
                // `:*:` selects all contexts, and `:.:` the default one, which is the only one here.
                let prefix = prefix.trim_start_matches(":*:").trim_start_matches(":.:");
                Ok(self.subjects.keys().filter(|subject| subject.starts_with(prefix)).cloned().collect())
            }
            ("GET", ["subjects", subject, "versions"]) => Ok((1..=self.versions(subject)?.len()).collect()),
            ("GET", ["subjects", subject, "versions", version]) => {
                Ok(self.describe_version(subject, self.version_index(subject, version)?, is_serialized))
            }
            ("POST", ["subjects", subject, "versions"]) => {
                let id = self.register(subject, self.read_schema(body)?);
                let index = self.versions(subject)?.iter().position(|it| *it == id).expect("the id was added");
                Ok(self.describe_version(subject, index, is_serialized))
            }
            ("POST", ["subjects", subject]) => {
                let (ids, wanted) = (self.versions(subject)?, self.read_schema(body)?);
                let find = |matches: fn(&Schema, &Schema) -> bool| {
                    ids.iter().rposition(|id| self.schema(*id).is_some_and(|schema| matches(schema, &wanted)))
                };
                let index = find(Schema::is_same).or_else(|| find(Schema::is_equivalent)).ok_or(SCHEMA_NOT_FOUND)?;
                Ok(self.describe_version(subject, index, is_serialized))
            }
            ("GET", ["config"] | ["config", _]) => {
                let global = self.levels.get("").map_or(DEFAULT_LEVEL, String::as_str);
                let global = (path.len() == 1 || query.contains(&"defaultToGlobal=true")).then_some(global);
                let own = path.get(1).and_then(|subject| self.levels.get(*subject)).map(String::as_str);
                Ok(json!({ "compatibilityLevel": own.or(global).ok_or(NO_SUBJECT_LEVEL)? }))
            }
            ("PUT", ["config"] | ["config", _]) => {
                let level = body["compatibility"].as_str().map(str::to_uppercase);
                let level = level.filter(|level| LEVELS.contains(&level.as_str())).ok_or(INVALID_LEVEL)?;
                self.levels.insert(path.get(1).copied().unwrap_or_default().to_owned(), level.clone());
                Ok(json!({ "compatibility": level }))
            }
            _ => Err(UNKNOWN_ROUTE),
        }
    }

    fn schema_of(&self, id: &str) -> Result<(u32, &Schema), Error> {
        id.parse().ok().and_then(|id| Some((id, self.schema(id)?))).ok_or(SCHEMA_NOT_FOUND)
    }

    fn versions(&self, subject: &str) -> Result<&[u32], Error> {
        self.subjects.get(subject).map(Vec::as_slice).ok_or(SUBJECT_NOT_FOUND)
    }

    fn version_index(&self, subject: &str, version: &str) -> Result<usize, Error> {
        let count = self.versions(subject)?.len();
        let version = if matches!(version, "latest" | "-1") { Some(count) } else { version.parse().ok() };
        let index = version.and_then(|version| version.checked_sub(1)).ok_or(INVALID_VERSION)?;
        (index < count).then_some(index).ok_or(VERSION_NOT_FOUND)
    }

    fn describe_version(&self, subject: &str, index: usize, is_serialized: bool) -> Value {
        let id = self.subjects[subject][index];
        let mut body = describe(self.schema(id).expect("a version has a schema"), is_serialized);
        (body["subject"], body["version"], body["id"]) = (json!(subject), json!(index + 1), json!(id));
        body
    }

    fn read_schema(&self, body: &Value) -> Result<Schema, Error> {
        let schema_type = body["schemaType"].as_str().unwrap_or("AVRO");
        let text = body["schema"].as_str().filter(|_| SCHEMA_TYPES.contains(&schema_type)).ok_or(INVALID_SCHEMA)?;
        let references = body["references"].as_array().into_iter().flatten().map(|reference| {
            let (name, subject) = (reference["name"].as_str()?, reference["subject"].as_str()?);
            let index = self.version_index(subject, &reference["version"].to_string()).ok()?;
            let id = self.subjects[subject][index];
            Some(Reference { name: name.to_owned(), subject: subject.to_owned(), version: index as u64 + 1, id })
        });
        Ok(self.parse(schema_type, text, references.collect::<Option<_>>().ok_or(INVALID_SCHEMA)?))
    }
}

fn describe(schema: &Schema, is_serialized: bool) -> Value {
    let mut body = match &schema.decoder {
        Ok(Decoder::Protobuf(protobuf)) if is_serialized => json!({ "schema": protobuf.serialized() }),
        _ => json!({ "schema": schema.text }),
    };
    body["guid"] = json!(schema.guid.to_string());
    if schema.schema_type != "AVRO" {
        body["schemaType"] = json!(schema.schema_type);
    }
    if !schema.references.is_empty() {
        let describe = |it: &Reference| json!({ "name": it.name, "subject": it.subject, "version": it.version });
        body["references"] = schema.references.iter().map(describe).collect();
    }
    body
}
