//! Builds a request from an operation of OpenAPI 3 or Swagger 2, with its examples, or else with values of the right types.

use std::cell::Cell;

use serde_json::{Map, Value, json};
use strings::percent_encode;

use super::request::{FORM, JSON, Request, encode_template};
use super::select;
use crate::names::has_any;

/// The nesting at which a recursive schema ends.
const MAX_DEPTH: usize = 8;
const MAX_VALUES: usize = 10_000;

struct Api {
    document: Value,
    values: Cell<usize>,
}

fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn elements(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn plain(value: &Value) -> String {
    if value.is_null() { String::new() } else { value.as_str().map_or(value.to_string(), str::to_owned) }
}

fn form(fields: &Value) -> String {
    Vec::from_iter(
        entries(fields).map(|(name, value)| format!("{}={}", percent_encode(name), encode_template(&plain(value)))),
    )
    .join("&")
}

pub fn parse(text: &str, selector: &str) -> Result<Request, String> {
    let document =
        serde_json::from_str(text).or_else(|_| yaml_serde::from_str(text)).map_err(|error| error.to_string())?;
    let api = Api { document, values: Cell::new(0) };
    let (mut operations, mut names) = (Vec::new(), Vec::new());
    for (path, item) in entries(&api.document["paths"]) {
        for (method, operation) in
            entries(item).filter(|it| ["get", "post", "put", "patch", "delete"].contains(&it.0.as_str()))
        {
            let method = method.to_uppercase();
            names.push(
                [format!("{method} {path}")].into_iter().chain(operation.get("operationId").map(plain)).collect(),
            );
            operations.push((Request { method, url: api.base_url() + path, ..Request::default() }, item, operation));
        }
    }
    let (request, item, operation) = operations.swap_remove(select(&names, selector)?);
    api.complete(request, item, operation)
}

impl Api {
    fn base_url(&self) -> String {
        let servers = || elements(&self.document["servers"]);
        let server =
            servers().find(|it| plain(&it["url"]).contains("localhost")).or(servers().next()).unwrap_or(&Value::Null);
        let url = [&server["url"], &self.document["host"], &self.document["basePath"]].map(plain).concat();
        let url = entries(&server["variables"])
            .fold(url, |url, (name, it)| url.replace(&format!("{{{name}}}"), &plain(&it["default"])));
        url.trim_end_matches('/').to_owned()
    }

    fn complete(&self, mut request: Request, item: &Value, operation: &Value) -> Result<Request, String> {
        let (mut query, mut body, mut media_type) = (Value::Null, Value::Null, JSON);
        for parameter in [item, operation].into_iter().flat_map(|it| elements(&it["parameters"])) {
            let parameter = self.resolve(parameter)?;
            let (name, value) = (plain(&parameter["name"]), self.example(parameter, 0)?);
            match plain(&parameter["in"]).as_str() {
                "body" => body = value,
                "path" => request.url = request.url.replace(&format!("{{{name}}}"), &encode_template(&plain(&value))),
                _ if parameter["required"] != true && !has_any(&name, "idempotency") => {}
                "query" => query[name] = value,
                "header" => request.set_default_header(&name, &plain(&value)),
                other => {
                    return Err(format!(
                        "the parameter `{name}` is in `{other}`, which is not supported; give a `curl` command"
                    ));
                }
            }
        }
        let content = &self.resolve(&operation["requestBody"])?["content"];
        if !content.is_null() {
            let found = entries(content).find(|it| it.0.contains("json") || it.0 == FORM);
            let (name, media) = found.ok_or("the body is neither JSON nor a form; give a `curl` command")?;
            (media_type, body) = (name, self.example(media, 0)?);
        }
        if !body.is_null() {
            request.set_default_header("Content-Type", media_type);
            request.body = if media_type == FORM { form(&body) } else { body.to_string() };
        }
        request.url.extend((!query.is_null()).then(|| format!("?{}", form(&query))));
        Ok(request)
    }

    fn resolve<'a>(&'a self, mut value: &'a Value) -> Result<&'a Value, String> {
        for _ in 0..MAX_DEPTH {
            let Some(reference) = value["$ref"].as_str() else { return Ok(value) };
            let target = reference.strip_prefix('#').and_then(|pointer| self.document.pointer(pointer));
            value = target.ok_or_else(|| format!("`{reference}` is not in this file; bundle the files first"))?;
        }
        Err("a `$ref` leads to itself".to_owned())
    }

    /// A value for a parameter, a media type or a schema. Null below [`MAX_DEPTH`].
    fn example(&self, node: &Value, depth: usize) -> Result<Value, String> {
        if self.values.replace(self.values.get() + 1) > MAX_VALUES {
            return Err(format!(
                "the request would have more than {MAX_VALUES} values; give the operation an `example`"
            ));
        }
        let (node, inner) = (self.resolve(node)?, |node| self.example(node, depth + 1));
        let named = &self.resolve(entries(&node["examples"]).next().map_or(&Value::Null, |it| it.1))?["value"];
        let given = [&node["example"], named, &node["examples"][0], &node["const"], &node["default"], &node["enum"][0]];
        if let Some(value) = given.into_iter().find(|it| !it.is_null() || depth > MAX_DEPTH) {
            return Ok(value.clone());
        }
        let mut alternatives = elements(&node["oneOf"]).chain(elements(&node["anyOf"]));
        if let Some(schema) = node.get("schema").or_else(|| alternatives.find(|it| it["type"] != "null")) {
            return inner(schema);
        }
        let kind = elements(&node["type"]).find(|it| *it != "null").unwrap_or(&node["type"]);
        Ok(match (plain(kind).as_str(), plain(&node["format"]).as_str()) {
            ("string", "uuid") => json!("00000000-0000-4000-8000-000000000001"),
            ("string", "email") => json!("user@example.org"),
            ("string", "date") => json!("2030-01-01"),
            ("string", "date-time") => json!("2030-01-01T00:00:00Z"),
            ("string", "uri") => json!("https://example.org/"),
            ("string", _) => json!("example"),
            ("integer" | "number", _) => json!(node["minimum"].as_f64().map_or(1, |it| it.ceil() as i64).max(1)),
            ("boolean", _) => json!(true),
            ("array", _) => Value::from_iter(Some(inner(&node["items"])?).filter(|it| !it.is_null())),
            _ => self.object(node, depth + 1)?,
        })
    }

    fn object(&self, schema: &Value, depth: usize) -> Result<Value, String> {
        let mut fields = Map::new();
        for part in elements(&schema["allOf"]) {
            match self.example(part, depth)? {
                Value::Object(inherited) => fields.extend(inherited),
                other => return Ok(other),
            }
        }
        for (name, property) in entries(&schema["properties"]) {
            if property["readOnly"] != true && self.resolve(property)?["readOnly"] != true {
                fields.extend(Some((name.clone(), self.example(property, depth)?)).filter(|it| !it.1.is_null()));
            }
        }
        Ok(fields.into())
    }
}
