//! Reads a `.http` file of JetBrains' HTTP Client or of REST Client for VS Code. Scripts are not run.

use std::collections::BTreeMap;

use super::request::{Request, VARIABLE, basic};
use super::{ReadFile, select};
use crate::ids::regex;

/// The number of variables that one sample may replace, which ends a cycle.
const MAX_REPLACEMENTS: usize = 200;
/// The line that ends a request: a script, a file for the response, or an earlier response.
const RESPONSE_HANDLER: &str = r"^(>\s*\{%|>\s*\S+\.js\s*$|(>>!?|<>)\s*\S+\s*$)";
const METHODS: [&str; 7] = ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"];

struct File<'a> {
    /// The lines of each request, from its request line on.
    blocks: Vec<Vec<&'a str>>,
    /// The request line, the title and the `@name` of each.
    names: Vec<Vec<String>>,
    variables: BTreeMap<String, String>,
    replacements: usize,
    read: ReadFile<'a>,
}

/// Adds the selected request, after those whose responses it uses.
pub fn add(text: &str, selector: &str, read: ReadFile<'_>, requests: &mut Vec<Request>) -> Result<(), String> {
    // Of several environments, the first by name is used, as `dev` before `prod`.
    let environments =
        read("http-client.env.json".as_ref()).ok().and_then(|it| serde_json::from_str::<serde_json::Value>(&it).ok());
    let first = environments.as_ref().and_then(|it| it.as_object()?.values().next()?.as_object()).into_iter().flatten();
    let variables = first.map(|(name, it)| (name.clone(), it.as_str().map_or(it.to_string(), str::to_owned))).collect();
    let mut file = File { blocks: Vec::new(), names: Vec::new(), variables, replacements: 0, read };
    let text = format!("\n{text}");
    text.split("\n###").for_each(|block| file.add_block(block));
    let request = file.request(select(&file.names, selector)?, requests)?;
    requests.push(request);
    Ok(())
}

fn is_comment(line: &str) -> bool {
    line.starts_with('#') || line.starts_with("//")
}

impl<'a> File<'a> {
    fn add_block(&mut self, block: &'a str) {
        let mut lines = block.lines().peekable();
        let mut names =
            Vec::from_iter(lines.next().map(|it| it.trim_matches(['#', ' ']).to_owned()).filter(|it| !it.is_empty()));
        while let Some(line) = lines.next_if(|it| it.trim().is_empty() || it.starts_with('@') || is_comment(it)) {
            match line.strip_prefix('@').and_then(|it| it.split_once('=')) {
                Some((name, value)) => _ = self.variables.insert(name.trim().to_owned(), value.trim().to_owned()),
                None => {
                    names.extend(line.split_once("@name").map(|(_, name)| name.trim_matches([' ', '=']).to_owned()))
                }
            }
        }
        let Some(first) = lines.peek() else { return };
        self.names.push([vec![first.trim().to_owned()], names].concat());
        let handles_response = regex(RESPONSE_HANDLER);
        self.blocks.push(lines.take_while(|line| !handles_response.is_match(line)).collect());
        for found in
            regex(r#"global\.set\(\s*["']([\w-]+)["']\s*,\s*response\.body\.?([\w.\[\]]*)\s*\)"#).captures_iter(block)
        {
            self.variables
                .insert(found[1].to_owned(), format!("{{{{{}.response.body.{}}}}}", self.blocks.len(), &found[2]));
        }
    }

    /// Replaces the variables that the file defines, and adds the requests on which they depend.
    fn expand(&mut self, text: &str, requests: &mut Vec<Request>) -> Result<String, String> {
        let mut expanded = text.to_owned();
        for found in regex(VARIABLE).captures_iter(text) {
            self.replacements += 1;
            let value = match (self.variables.get(&found[1]).cloned(), found[1].split_once(".response.")) {
                _ if self.replacements > MAX_REPLACEMENTS => {
                    return Err(format!("{} depends on itself, or on too many variables", &found[0]));
                }
                (Some(value), _) => self.expand(&value, requests)?,
                (None, Some((name, part))) => {
                    let request = self.request(select(&self.names, name)?, requests)?;
                    let index = requests.iter().position(|it| *it == request).unwrap_or(requests.len());
                    requests.extend((index == requests.len()).then_some(request));
                    let of_body = || {
                        part.trim_start_matches("body")
                            .replace('[', ".")
                            .replace(']', "")
                            .trim_start_matches(['.', '$', '*'])
                            .to_owned()
                    };
                    format!(
                        "{{response{}:{}}}",
                        index + 1,
                        part.strip_prefix("headers.").map_or_else(of_body, |name| format!("header({name})"))
                    )
                }
                (None, None) => continue,
            };
            expanded = expanded.replacen(&found[0], &value, 1);
        }
        Ok(expanded)
    }

    fn request(&mut self, index: usize, requests: &mut Vec<Request>) -> Result<Request, String> {
        let text = self.expand(&self.blocks[index].join("\n"), requests)?;
        let mut lines = text.lines().filter(|line| !is_comment(line)).peekable();
        let mut first = lines.next().unwrap_or_default().trim().to_owned();
        first.extend(
            std::iter::from_fn(|| lines.next_if(|line| line.trim().starts_with(['?', '&', '/']))).map(str::trim),
        );
        let (method, url) =
            first.split_once(' ').filter(|it| METHODS.contains(&&*it.0.to_uppercase())).unwrap_or(("GET", &first));
        let url = url.split(" HTTP/").next().unwrap_or(url).trim().to_owned();
        let mut request = Request { method: method.to_uppercase(), url, ..Request::default() };
        lines.by_ref().take_while(|line| !line.trim().is_empty()).try_for_each(|line| request.add_header(line))?;
        for value in request.headers.values_mut() {
            if let Some((user, password)) = value.strip_prefix("Basic ").and_then(|it| it.split_once([' ', ':'])) {
                *value = basic(&format!("{user}:{password}"));
            }
        }
        request.body = Vec::from_iter(lines).join("\n").trim().to_owned();
        if let Some(path) = ["< ", "<@ "].iter().find_map(|prefix| request.body.strip_prefix(prefix)) {
            request.body = self.expand((self.read)(path.as_ref())?.trim(), requests)?;
        }
        Ok(request)
    }
}
