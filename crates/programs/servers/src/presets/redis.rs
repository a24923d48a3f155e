//! Runs Redis or Valkey, with its command-line client.

use plan::{Problem, Server, StoredTable};
use serde_json::{Value, json};

use super::{Client, DATA, Installation, Preset, Product, Step, data_path, redis_keys, settings, words};

pub static PRODUCT: Product = Product {
    title: "Redis or Valkey",
    executables: &["redis-server", "valkey-server"],
    versions: None,
    debian: Some("redis-server"),
    conda: Some("redis-server"),
};

const DEFAULTS: [(&str, &str); 2] = [("bind", "0.0.0.0"), ("protected-mode", "no")];

pub struct Redis {
    pub server: Server,
    pub installation: Installation,
}

impl Redis {
    /// The account, unless it is the one that every server has.
    fn user(&self) -> Option<&str> {
        Some(self.server.user.as_str()).filter(|user| !["", "default"].contains(user))
    }

    /// Runs one command for each line that is not blank or a comment, and returns their replies.
    async fn send(&self, client: &dyn Client, database: &str, text: &str) -> Result<Vec<Value>, Problem> {
        let Server { name, port, password, .. } = &self.server;
        let lines: Vec<&str> =
            text.lines().map(str::trim).filter(|it| !it.is_empty() && !it.starts_with('#')).collect();
        // With the option `-n`, the client would stay in database 0 if the server refuses the number.
        let path = client.write_temporary("commands", &format!("SELECT {database}\n{}\n", lines.join("\n")))?;
        let mut command = vec![self.installation.tool(&["redis-cli", "valkey-cli"])?];
        command.extend(words(&["-e", "--json", "-h", name, "-p", &port.to_string()]));
        command.extend(self.user().map(|user| words(&["--user", user])).unwrap_or_default());
        let env = [("REDISCLI_AUTH", password.as_str())];
        let output = client.run_with_input(command, if password.is_empty() { &[] } else { &env }, &path).await?;
        // The client exits with status 0 after an error reply, and after a line that it cannot split.
        let parse = |line: &str| serde_json::from_str(line).map_err(|_| line.trim_start_matches("error:").to_owned());
        let replies: Vec<Value> = output.lines().map(parse).collect::<Result<_, _>>()?;
        let replies: Vec<Value> = replies.into_iter().skip(1).collect();
        match replies.len() == lines.len() {
            true => Ok(replies),
            false => Err(format!("the client printed {} replies to {} commands", replies.len(), lines.len()).into()),
        }
    }
}

impl Preset for Redis {
    fn create<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move { client.create_folder(DATA) })
    }

    fn command(&self) -> Vec<String> {
        [words(&[&self.installation.executable(), "--dir", &data_path()]), self.container_arguments()].concat()
    }

    fn container_arguments(&self) -> Vec<String> {
        let Server { port, password, .. } = &self.server;
        let mut command = words(&["--port", &port.to_string()]);
        if !password.is_empty() {
            command.extend(words(&["--requirepass", password]));
        }
        if let Some(user) = self.user() {
            let rule = if password.is_empty() { "nopass".to_owned() } else { format!(">{password}") };
            command.extend(words(&["--user", user, "on", &rule, "~*", "&*", "+@all"]));
        }
        for (name, value) in settings(&DEFAULTS, &self.server) {
            let value = match value {
                "true" => "yes",
                "false" => "no",
                other => other,
            };
            command.extend([format!("--{name}"), value.to_owned()]);
        }
        command
    }

    fn ready(&self) -> &'static str {
        "Ready to accept connections"
    }

    fn run_file<'a>(&'a self, client: &'a dyn Client, _: &'a str, text: &'a str) -> Step<'a, ()> {
        Box::pin(async move { self.send(client, &self.server.database, text).await.map(drop) })
    }

    fn save<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move { self.send(client, &self.server.database, "SAVE").await.map(drop) })
    }

    fn tables<'a>(&'a self, client: &'a dyn Client) -> Step<'a, Vec<StoredTable>> {
        Box::pin(
            async move { Ok(redis_keys::tables(&self.query(client, &self.server.database, redis_keys::LIST).await?)) },
        )
    }

    fn query<'a>(&'a self, client: &'a dyn Client, database: &'a str, text: &'a str) -> Step<'a, Vec<String>> {
        Box::pin(async move {
            match <[Value; 1]>::try_from(self.send(client, database, text).await?) {
                Ok([reply]) => Ok(rows(reply)),
                Err(replies) => Err(format!("a query must be one command, not {}", replies.len()).into()),
            }
        })
    }

    fn query_all<'a>(
        &'a self,
        client: &'a dyn Client,
        database: &'a str,
        texts: &'a [String],
    ) -> Step<'a, Vec<Vec<String>>> {
        Box::pin(
            async move { Ok(self.send(client, database, &texts.join("\n")).await?.into_iter().map(rows).collect()) },
        )
    }
}

/// Splits a reply into rows. A string stays as it is, so that the fields of a JSON document can be compared.
fn rows(reply: Value) -> Vec<String> {
    let row = |value: Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    match reply {
        Value::Null => Vec::new(),
        Value::Array(elements) => elements.into_iter().map(row).collect(),
        Value::Object(fields) => {
            fields.into_iter().map(|(key, value)| row(json!({"key": key, "value": value}))).collect()
        }
        scalar => vec![row(scalar)],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_element_or_field_of_a_reply_is_a_row() {
        assert_eq!(rows(json!(["a", "{\"id\":1}", ["b", 2]])), ["a", "{\"id\":1}", "[\"b\",2]"]);
        assert_eq!(rows(json!({"a": "1"})), [r#"{"key":"a","value":"1"}"#]);
        assert_eq!((rows(json!(7)), rows(Value::Null)), (vec!["7".to_owned()], vec![]));
    }
}
