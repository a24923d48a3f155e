//! Reads a `curl` command. An option that is not listed is an error, since it may change the request.

use clap::{Arg, ArgAction, Command};

use super::ReadFile;
use super::request::{FORM, JSON, Request, basic, encode_template};
use crate::ids::regex;

/// The options with a value, as `SHORT/LONG`. The second line does not change the request.
const OPTIONS: &str = "X/request H/header d/data /data-raw /data-binary /data-urlencode /json u/user b/cookie A/user-agent e/referer /url \
                       o/output w/write-out m/max-time /connect-timeout /retry c/cookie-jar";
const FLAGS: &str = "G/get s/silent S/show-error v/verbose i/include k/insecure L/location f/fail /fail-with-body /compressed g/globoff /http1.1";

pub fn is_command(text: &str) -> bool {
    matches!(text.trim_start_matches(['$', ' ']).split_whitespace().next(), Some("curl" | "curl.exe"))
}

fn arguments(list: &'static str, action: ArgAction) -> impl Iterator<Item = Arg> {
    let names = list.split(' ').filter_map(|option| option.split_once('/'));
    names.map(move |(short, long)| Arg::new(long).long(long).short(short.chars().next()).action(action.clone()))
}

pub fn parse(line: &str, read: ReadFile<'_>) -> Result<Request, String> {
    let line = line.trim_start_matches(['$', ' ']).replace("\r\n", "\n").replace("\\\n", " ");
    if regex(r"\s-[\w-]+\s+\$'").is_match(&line) {
        return Err(
            "`curl`: the quotes $'...' are not supported\nhelp: write the value in plain quotes, or in a file".into()
        );
    }
    let words = shlex::split(&line).ok_or("the `curl` command has an unclosed quote")?;
    let options = arguments(OPTIONS, ArgAction::Append).chain(arguments(FLAGS, ArgAction::Count));
    let command = Command::new("curl").disable_help_flag(true).args(options).arg(Arg::new("address"));
    let matches = command.try_get_matches_from(words.iter().take_while(|word| *word != "|")).map_err(|error| {
        let problem = error.to_string().lines().next().unwrap_or_default().replace("error: ", "");
        format!("`curl`: {problem}\nhelp: write the request with -X, -H, -d, --json, -u and -b")
    })?;
    let values = |name: &str| matches.get_many::<String>(name).into_iter().flatten();
    let url = values("address").chain(values("url")).next().ok_or("the `curl` command has no URL")?.clone();
    let (mut request, mut parts) = (Request { url, ..Request::default() }, Vec::from_iter(values("data-raw").cloned()));
    for data in ["data", "data-binary", "json"].into_iter().flat_map(values) {
        parts.push(data.strip_prefix('@').map_or(Ok(data.clone()), |path| read(path.as_ref()))?.trim().to_owned());
    }
    for data in values("data-urlencode") {
        let (name, value) = match (data.split_once('='), data.split_once('@')) {
            (Some((name, value)), _) => (name, value.to_owned()),
            (None, Some((name, path))) => (name, read(path.as_ref())?),
            (None, None) => ("", data.clone()),
        };
        parts.push(format!("{name}{}{}", if name.is_empty() { "" } else { "=" }, encode_template(&value)));
    }
    values("header").try_for_each(|line| request.add_header(line))?;
    values("user").for_each(|account| request.set_default_header("Authorization", &basic(account)));
    values("user-agent").for_each(|name| request.set_default_header("User-Agent", name));
    values("referer").for_each(|url| request.set_default_header("Referer", url));
    // A value without `=` names a file of cookies. A caller keeps those of its set-up requests anyway.
    values("cookie").filter(|it| it.contains('=')).for_each(|cookie| request.set_default_header("Cookie", cookie));
    if matches.get_count("get") > 0 {
        request.url += &format!("{}{}", if request.url.contains('?') { '&' } else { '?' }, parts.join("&"));
    } else if !parts.is_empty() {
        request.set_default_header("Content-Type", if values("json").next().is_some() { JSON } else { FORM });
        (request.body, request.method) = (parts.join("&"), "POST".to_owned());
    }
    let method = values("request").next_back().or(Some(&request.method).filter(|it| !it.is_empty()));
    Ok(Request { method: method.map_or("GET".to_owned(), |it| it.to_uppercase()), ..request })
}
