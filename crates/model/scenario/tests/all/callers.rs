//! Reads `[[caller]]`.

use odradek_scenario::Scenario;
use plan::Plan;

use crate::support::assert_round_trips;

fn parse(keys: &str) -> Result<Plan, String> {
    let text = format!(
        "schema = 1\nname = 's'\nintent = 'A test.'\n\
         service = [{{ name = 'api', port = 8080, aliases = ['shop:80'], command = ['api'] }}]\n\
         stub = [{{ name = 'pay' }}, {{ name = 'mail', preset = 'smtp' }}]\n\
         [[caller]]\nname = 'browser'\n{}{keys}",
        if keys.contains("rate") { "" } else { "rate = '5/s'\n" }
    );
    Scenario::parse("s.toml", &text, &Default::default())
        .and_then(|it| it.resolve(1, None))
        .map_err(|error| error.to_string())
}

#[test]
fn a_caller_with_every_key_survives_writing_and_reading() {
    for body in ["fields = { id = 'o-{n}', lines = [{ count = 2 }] }", "body = 'id={uuid}'"] {
        let keys =
            "url = '{url:api}/o/{n}'\ncount = 2\nheaders = { A = '{n}' }\ntimeout = '1s'\nretries = 2\nbackoff = '3s'";
        let plan = parse(&format!("{keys}\ndelay = '4s'\n{body}")).unwrap();
        assert_eq!((plan.callers[0].method.as_str(), plan.callers[0].fact.as_str()), ("POST", "browser"));
        assert_round_trips(&plan);
    }
}

#[test]
fn a_url_may_use_any_name_of_its_service() {
    for url in
        ["http://API:8080", "http://shop/", "http://api-0:9090", "http://localhost:8080", "http://127.0.0.1:8080"]
    {
        let plan = parse(&format!("url = '{url}'")).unwrap();
        assert_eq!(plan.callers[0].target(&plan).unwrap().name, "api");
    }
}

#[test]
fn a_url_that_leads_to_no_http_server_is_an_error() {
    for (url, message) in [
        ("https://api:8080", "a caller has no TLS"),
        ("api/orders", "must begin with http://"),
        ("http://apu", "did you mean `api`?"),
        ("{url:apu}", "did you mean `api`?"),
        ("http://api", "listens on port 8080, not on 80"),
        ("http://pay:81", "listens on port 80, not on 81"),
        ("http://api:0", "a port from 1 to 65535"),
        ("http://localhost:81", "no service or stub has `port = 81`"),
        ("http://mail:25", "speaks smtp"),
        ("http://a:b@api", "Authorization"),
        ("http://api-{n}", "the same host"),
        ("{url:api}/ü", "write %C3%BC"),
        ("{url:api}/{k}", "unknown placeholder"),
    ] {
        let error = parse(&format!("url = '{url}'")).unwrap_err();
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn keys_that_cannot_make_a_valid_request_are_errors() {
    for (keys, message) in [
        ("fields = {}\nbody = ''", "mutually exclusive"),
        ("method = 'GET /'", "not an HTTP method"),
        ("headers = { 'a b' = '' }", "not the name of a header"),
        ("headers = { a = \"b\\r\\nc: d\" }", "line break"),
        ("headers = { content-length = '1' }", "writes the header"),
        ("timeout = '0s'", "longer than 0s"),
        ("rate = '100000/s'", "the limit is 1000000"),
    ] {
        let error = parse(&format!("url = '{{url:api}}'\n{keys}")).unwrap_err();
        assert!(error.contains(message), "{error}");
    }
}
