//! Reads the values of `--stub`, adds their tables to a scenario, and proposes a stub for an address that leads nowhere.

use plan::write::text;
use plan::{HttpUrl, Plan};

use crate::document::Document;
use crate::names::unused;

const LOCALHOST: &str = "localhost";
/// Each scheme with its default port, whether it is a mail server's, and whether it has TLS.
const SCHEMES: [(&str, u16, bool, bool); 4] =
    [("http", 80, false, false), ("https", 443, false, true), ("smtp", 25, true, false), ("smtps", 465, true, true)];
/// The usual ports of databases, brokers and other servers that no stub can replace.
const OTHER_PORTS: [u16; 24] = [
    22, 53, 389, 636, 1433, 1521, 1883, 2181, 3306, 4222, 4317, 5432, 5671, 5672, 6379, 9042, 9092, 9093, 11211, 26379,
    27017, 29092, 50051, 61616,
];

/// A stub as the command line gives it.
#[derive(Clone, Debug)]
pub struct Stub {
    /// The variable that passes the address to the programs, with its value.
    variable: Option<(String, String)>,
    host: String,
    port: u16,
    is_mail: bool,
    has_tls: bool,
}

impl Stub {
    /// Reads `URL` or `VARIABLE=URL`. Without a scheme, the URL is one of HTTP.
    ///
    /// # Errors
    /// If the URL has another scheme, an invalid port, or no host name.
    pub fn parse(value: &str) -> Result<Stub, String> {
        let is_variable =
            |name: &str| !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'_');
        let variable = value.split_once('=').filter(|(name, _)| is_variable(name));
        let url = variable.map_or(value, |(_, url)| url);
        let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
        let known = SCHEMES.into_iter().find(|it| it.0.eq_ignore_ascii_case(scheme));
        let (_, default_port, is_mail, has_tls) =
            known.ok_or_else(|| format!("a stub serves http, https, smtp or smtps, and not {scheme}"))?;
        let authority = rest.split(['/', '?', '#']).next().and_then(|it| it.rsplit('@').next()).unwrap_or_default();
        let (host, port) = match authority.rsplit_once(':') {
            Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0)),
            None => (authority, Some(default_port)),
        };
        let port = port.ok_or("the port must be a number from 1 to 65535")?;
        let host = if host == "127.0.0.1" { LOCALHOST.to_owned() } else { host.to_ascii_lowercase() };
        if !is_host_name(&host) {
            return Err(
                "expected a URL with a host name, such as http://payments:8080 or PAYMENTS_URL=http://payments".into(),
            );
        }
        let variable = variable.map(|(name, url)| (name.to_owned(), url.to_owned()));
        Ok(Stub { variable, host, port, is_mail, has_tls })
    }

    /// A short name from the host, or for `localhost` from the variable.
    fn name(&self) -> String {
        let source = match &self.variable {
            _ if self.host != LOCALHOST => self.host.clone(),
            Some((name, _)) => name.to_ascii_lowercase().replace('_', "."),
            None => String::new(),
        };
        let is_name = |it: &&str| it.starts_with(|it: char| it.is_ascii_alphabetic());
        let mut labels = source.split('.').filter(is_name);
        let label = labels.clone().find(|it| !matches!(*it, "api" | "www" | "url")).or_else(|| labels.next());
        label.unwrap_or("stub").to_owned()
    }

    fn add_table(&self, document: &mut Document) {
        let name = unused(&self.name(), |name| document.has_node(name));
        let mut keys = format!("name = {}\nport = {}\n", text(&name), self.port);
        keys.extend(self.has_tls.then_some("tls = true\n"));
        if self.host != name && self.host != LOCALHOST {
            keys += &format!("aliases = [{}]\n", text(&self.host));
        }
        let (kind, remark) = match self.is_mail {
            true => ("preset = \"smtp\"\n", format!("Accepts every mail, which flows see as fact({name}).")),
            false => (
                "routes = [{ status = 200, body = \"{}\" }]\n",
                format!("Flows see each request as fact({name}). Give `body` what your service expects."),
            ),
        };
        document.add_table("stub", &remark, &(keys + kind));
    }
}

fn is_host_name(host: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|it| it.is_ascii_alphanumeric() || matches!(it, b'-' | b'_'))
    };
    host.split('.').all(is_label) && host.contains(|it: char| it.is_ascii_alphabetic())
}

/// Adds the stubs that a valid scenario lacks, and sets their variables.
///
/// # Errors
/// If the text is no TOML, or a stub's host is that of a program or a server.
pub fn add_stubs(scenario: &str, stubs: &[Stub]) -> Result<String, String> {
    let mut document = Document::parse(scenario)?;
    for stub in stubs {
        let Stub { host, port, .. } = stub;
        match document.stub_port(host) {
            Some(known) if known.map_or(!SCHEMES.iter().any(|it| it.1 == *port), |known| known != i64::from(*port)) => {
                return Err(format!(
                    "error: --stub: the scenario has a stub for {host} on another port than {port}\n\
                     help: add \"{host}:{port}\" to its `aliases`, or use another host"
                ));
            }
            Some(_) => {}
            None if document.has_node(host) => {
                return Err(format!(
                    "error: --stub: {host} is a program, a server or a client of the scenario\n\
                     help: use another host; with --from, --command {host}= leaves that service out"
                ));
            }
            None if host == LOCALHOST && document.has_stub_on(*port) => {}
            None => stub.add_table(&mut document),
        }
        stub.variable.iter().for_each(|(name, url)| document.set_variable(name, url));
    }
    Ok(document.text())
}

/// The value of `--stub` for a refused connection to `HOST:PORT`. `None` if the host is in the plan, or the port is another protocol's.
pub fn propose_stub(plan: &Plan, address: &str) -> Option<String> {
    let url = HttpUrl::parse(&format!("http://{address}")).ok()?;
    let is_known = plan.endpoints().iter().any(|it| url.names(it))
        || plan.nodes().contains(&url.host)
        || !url.is_local() && plan.machines().aliases.iter().any(|alias| alias.host == url.host);
    let scheme = match url.port {
        port if is_known || OTHER_PORTS.contains(&port) => return None,
        443 | 8443 => "https",
        25 | 587 | 1025 | 2525 => "smtp",
        465 => "smtps",
        _ => "http",
    };
    let has_default_port = SCHEMES.iter().any(|it| (it.0, it.1) == (scheme, url.port));
    let value = format!("{scheme}://{}", if has_default_port { &url.host } else { address });
    Stub::parse(&value).is_ok().then_some(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SCENARIO: &str = r#"schema = 1
name = "s"
intent = "A test."
service = [{ name = "api", command = ["api"], env = { A = "1" } }, { name = "shop", command = ["shop"] }]
"#;

    fn with(scenario: &str, values: &[&str]) -> Result<String, String> {
        add_stubs(scenario, &values.iter().map(|it| Stub::parse(it)).collect::<Result<Vec<_>, _>>()?)
    }

    fn plan(text: &str) -> Plan {
        scenario::Scenario::parse("s", text, &Default::default()).and_then(|it| it.resolve(1, None)).unwrap()
    }

    #[test]
    fn each_form_of_a_url_gives_a_valid_stub_once() {
        let values = [
            "pay:8080",
            "https://ann:pw@API.shop.com/v1?a=b",
            "smtp://mail",
            "TAX_URL=http://127.0.0.1:81/",
            "localhost:82",
        ];
        let text = with(SCENARIO, &values).unwrap();
        let stubs = plan(&text).stubs;
        assert_eq!(
            Vec::from_iter(stubs.iter().map(|it| (&*it.name, it.port, it.tls))),
            [("pay", 8080, false), ("shop_2", 443, true), ("mail", 25, false), ("tax", 81, false), ("stub", 82, false)]
        );
        assert_eq!(stubs[1].aliases[0].host, "api.shop.com");
        assert_eq!(with(&text, &values).unwrap(), text);
    }

    #[test]
    fn a_variable_is_set_in_the_programs_that_have_it_or_else_in_all() {
        let count = |value| with(SCENARIO, &[value]).unwrap().matches(" = \"http://pay\"").count();
        assert_eq!([count("A=http://pay"), count("B=http://pay")], [1, 2]);
        assert!(with(SCENARIO, &["B=pay"]).unwrap().contains(r#"env = { A = "1", B = "pay" }"#));
    }

    #[test]
    fn a_url_that_no_stub_can_serve_is_refused() {
        for value in ["", "A=", "ftp://a", "a:0", "a:99999", "10.0.0.1", "http://[::1]:80", "a b", "a..b", "api"] {
            assert!(with(SCENARIO, &[value]).is_err(), "{value}");
        }
        assert!(with(SCENARIO, &["a:1", "a:2"]).unwrap_err().contains("another port"));
    }

    #[test]
    fn a_stub_is_proposed_only_for_an_unknown_host_whose_port_may_serve_http_or_mail() {
        let addresses =
            ["pay:80", "a.org:443", "localhost:8080", "mx:587", "db:5432", "api:81", "api-0:81", "10.1.1.1:80"];
        assert_eq!(
            Vec::from_iter(addresses.into_iter().filter_map(|it| propose_stub(&plan(SCENARIO), it))),
            ["http://pay", "https://a.org", "http://localhost:8080", "smtp://mx:587"]
        );
    }
}
