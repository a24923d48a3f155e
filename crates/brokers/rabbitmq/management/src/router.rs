//! Authenticates a request, finds its route, and checks the user's role.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use http1::Request;
use percent_encoding::percent_decode_str;
use rabbitmq_metadata::User;

use crate::call::{ADMINISTRATORS, Call, Handled, MONITORS};
use crate::resources::{bindings, cluster, definitions, exchanges, health, messages, policies, queues, users, vhosts};
use crate::{Action, Response, View};

/// The users that may call a route, besides administrators.
#[derive(Clone, Copy)]
enum Role {
    /// Any user of the API who has a permission in the virtual host of the path, if it names one.
    Member,
    /// Such a user with the tag `policymaker`.
    Policymaker,
    Monitor,
    Administrator,
}

use Role::{Administrator, Member, Monitor, Policymaker};

type Handler = fn(&Call) -> Handled;

/// The method, the path after `/api/` with `:NAME` for any segment, the role and the handler.
type Route = (&'static str, &'static str, Role, Handler);

#[rustfmt::skip] // one route per line
const ROUTES: &[Route] = &[
    ("GET", "overview", Member, cluster::overview),
    ("GET", "cluster-name", Member, cluster::name),
    ("GET", "version", Member, cluster::version),
    ("GET", "nodes", Monitor, cluster::nodes),
    ("GET", "nodes/:node", Monitor, cluster::node),
    ("GET", "aliveness-test/:vhost", Member, health::aliveness),
    ("GET", "healthchecks/node", Member, health::ok),
    ("GET", "health/checks/alarms", Member, health::alarms),
    ("GET", "health/checks/local-alarms", Member, health::local_alarms),
    ("GET", "health/checks/virtual-hosts", Member, health::ok),
    ("GET", "health/checks/is-in-service", Member, health::ok),
    ("GET", "health/checks/ready-to-serve-clients", Member, health::ok),
    ("GET", "health/checks/metadata-store/initialized", Member, health::ok),
    ("GET", "health/checks/metadata-store/initialized/with-data", Member, health::ok),
    ("GET", "health/checks/node-is-quorum-critical", Member, health::quorum_critical),
    ("GET", "health/checks/port-listener/:port", Member, health::port_listener),
    ("GET", "health/checks/protocol-listener/:protocols", Member, health::protocol_listener),
    ("GET", "definitions", Administrator, definitions::export),
    ("POST", "definitions", Administrator, definitions::import),
    ("GET", "definitions/:vhost", Administrator, definitions::export),
    ("POST", "definitions/:vhost", Administrator, definitions::import),
    ("GET", "queues", Member, queues::list),
    ("GET", "queues/detailed", Member, queues::list),
    ("GET", "queues/:vhost", Member, queues::list),
    ("GET", "queues/:vhost/:queue", Member, queues::get),
    ("PUT", "queues/:vhost/:queue", Member, queues::put),
    ("DELETE", "queues/:vhost/:queue", Member, queues::delete),
    ("DELETE", "queues/:vhost/:queue/contents", Member, queues::purge),
    ("POST", "queues/:vhost/:queue/get", Member, messages::get),
    ("GET", "queues/:vhost/:to_queue/bindings", Member, bindings::list),
    ("GET", "exchanges", Member, exchanges::list),
    ("GET", "exchanges/:vhost", Member, exchanges::list),
    ("GET", "exchanges/:vhost/:exchange", Member, exchanges::get),
    ("PUT", "exchanges/:vhost/:exchange", Member, exchanges::put),
    ("DELETE", "exchanges/:vhost/:exchange", Member, exchanges::delete),
    ("POST", "exchanges/:vhost/:exchange/publish", Member, messages::publish),
    ("GET", "exchanges/:vhost/:source/bindings/source", Member, bindings::list),
    ("GET", "exchanges/:vhost/:to_exchange/bindings/destination", Member, bindings::list),
    ("GET", "bindings", Member, bindings::list),
    ("GET", "bindings/:vhost", Member, bindings::list),
    ("GET", "bindings/:vhost/e/:source/q/:to_queue", Member, bindings::list),
    ("POST", "bindings/:vhost/e/:source/q/:to_queue", Member, bindings::post),
    ("GET", "bindings/:vhost/e/:source/q/:to_queue/:key", Member, bindings::get),
    ("DELETE", "bindings/:vhost/e/:source/q/:to_queue/:key", Member, bindings::delete),
    ("GET", "bindings/:vhost/e/:source/e/:to_exchange", Member, bindings::list),
    ("POST", "bindings/:vhost/e/:source/e/:to_exchange", Member, bindings::post),
    ("GET", "bindings/:vhost/e/:source/e/:to_exchange/:key", Member, bindings::get),
    ("DELETE", "bindings/:vhost/e/:source/e/:to_exchange/:key", Member, bindings::delete),
    ("GET", "policies", Member, |call| policies::list(call, policies::Regular)),
    ("GET", "policies/:vhost", Member, |call| policies::list(call, policies::Regular)),
    ("GET", "policies/:vhost/:name", Policymaker, |call| policies::get(call, policies::Regular)),
    ("PUT", "policies/:vhost/:name", Policymaker, |call| policies::put(call, policies::Regular)),
    ("DELETE", "policies/:vhost/:name", Policymaker, |call| policies::delete(call, policies::Regular)),
    ("GET", "operator-policies", Member, |call| policies::list(call, policies::Operator)),
    ("GET", "operator-policies/:vhost", Member, |call| policies::list(call, policies::Operator)),
    ("GET", "operator-policies/:vhost/:name", Administrator, |call| policies::get(call, policies::Operator)),
    ("PUT", "operator-policies/:vhost/:name", Administrator, |call| policies::put(call, policies::Operator)),
    ("DELETE", "operator-policies/:vhost/:name", Administrator, |call| policies::delete(call, policies::Operator)),
    ("GET", "vhosts", Member, vhosts::list),
    ("GET", "vhosts/:vhost", Administrator, vhosts::get),
    ("PUT", "vhosts/:vhost", Administrator, vhosts::put),
    ("DELETE", "vhosts/:vhost", Administrator, vhosts::delete),
    ("GET", "vhosts/:vhost/permissions", Administrator, users::list_permissions),
    ("GET", "whoami", Member, users::whoami),
    ("GET", "users", Administrator, users::list),
    ("GET", "users/without-permissions", Administrator, users::list_without_permissions),
    ("GET", "users/:user", Administrator, users::get),
    ("PUT", "users/:user", Administrator, users::put),
    ("DELETE", "users/:user", Administrator, users::delete),
    ("GET", "users/:user/permissions", Administrator, users::list_permissions),
    ("GET", "permissions", Administrator, users::list_permissions),
    ("GET", "permissions/:vhost/:user", Administrator, users::get_permission),
    ("PUT", "permissions/:vhost/:user", Administrator, users::put_permission),
    ("DELETE", "permissions/:vhost/:user", Administrator, users::delete_permission),
];

/// The beginnings of RabbitMQ's paths without a route. A log line has no more, since a path may hold a password.
const NOT_SERVED: &str = "all-configuration auth channels config connections consumers deprecated-features extensions \
    feature-flags federation-links global-parameters health/checks healthchecks/node/: login nodes/:/memory parameters \
    queues/quorum/:/: queues/:/:/actions rebalance reset shovels stream topic-permissions traces user-limits \
    users/bulk-delete users/:/topic-permissions vhost-limits vhosts/:/channels vhosts/:/connections vhosts/:/deletion \
    vhosts/:/start vhosts/:/topic-permissions";

/// The query parameters. The last three only save RabbitMQ work, and have no effect.
const PARAMETERS: &str = "columns sort sort_reverse page page_size name use_regex if-empty if-unused \
    pagination disable_stats enable_queue_totals";

/// The longest part of a client's text in a log line, in characters.
const MAX_LOGGED_LENGTH: usize = 100;

/// Decides about a request with these headers.
pub fn handle(view: &View, request: &Request, headers: &[(String, Bytes)]) -> Action {
    let header = |name| headers.iter().find(|it| it.0.eq_ignore_ascii_case(name)).map(|it| &it.1[..]);
    let handled = authenticate(view, header("authorization")).and_then(|user| {
        if header("content-type").is_some_and(|it| it.starts_with(b"multipart/")) {
            return Err(Response::not_served("multipart forms, but takes the same JSON as the body"));
        }
        dispatch(view, user, request)
    });
    handled.unwrap_or_else(Action::Respond)
}

fn authenticate<'a>(view: &View<'a>, authorization: Option<&[u8]>) -> Result<&'a User, Response> {
    let Some((name, password)) = authorization.and_then(basic_credentials) else {
        let challenge =
            Response::empty(401).with_header("WWW-Authenticate", "Basic realm=\"RabbitMQ Management\"".into());
        return Err(challenge.logged("the management API needs Basic authentication with a user's password".into()));
    };
    let refused = |reason| Response::error(401, "not_authorized", "Not_Authorized").logged(reason);
    let user = view.accounts.authenticate("HTTP", &name, &password).map_err(refused)?;
    if user.has_any_tag(&["administrator", "monitoring", "policymaker", "management"]) {
        return Ok(user);
    }
    Err(denied(user, "Not management user", "the tag `management`"))
}

/// The name and the password (RFC 7617).
fn basic_credentials(authorization: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    let (_, encoded) =
        authorization.split_at_checked(6).filter(|(scheme, _)| scheme.eq_ignore_ascii_case(b"basic "))?;
    let decoded = BASE64.decode(encoded.trim_ascii()).ok()?;
    let colon = decoded.iter().position(|byte| *byte == b':')?;
    Some((decoded[..colon].to_vec(), decoded[colon + 1..].to_vec()))
}

fn denied(user: &User, reason: &str, needed: &str) -> Response {
    Response::not_authorised(reason).logged(format!("HTTP access denied: user '{}' needs {needed}", user.name))
}

fn dispatch(view: &View, user: &User, request: &Request) -> Handled {
    let (path, query) = request.target.split_once('?').unwrap_or((&request.target, ""));
    let Some(path) = path.strip_prefix("/api/") else {
        return Err(Response::not_served("the web interface or any path outside /api/"));
    };
    let segments = path.strip_suffix('/').unwrap_or(path).split('/').map(decode).collect::<Result<Vec<_>, _>>()?;
    if let Some(prefix) = NOT_SERVED.split(' ').find(|prefix| is_not_served(prefix, &segments)) {
        return Err(Response::not_served(format!("/api/{}", prefix.replace(':', "*"))));
    }
    let (role, handler, segments) = find_route(&request.method, &segments)?;
    let call = Call { view, user, segments, query: parse_query(query)?, body: &request.body };
    authorize(&call, role)?;
    // An export with such a name could not be imported, and AMQP would remove the line breaks.
    let adds = matches!(request.method.as_str(), "PUT" | "POST");
    if adds && !call.segments.iter().all(|(_, name)| rabbitmq_definitions::is_valid_name(name)) {
        return Err(Response::bad_request("a name must have at most 255 bytes, and no line break"));
    }
    handler(&call)
}

/// The health checks share their beginning with routes, which take precedence there.
fn is_not_served(prefix: &str, segments: &[String]) -> bool {
    let start = segments.get(..prefix.split('/').count());
    start.is_some_and(|start| bind(prefix, start).is_some())
        && !(prefix == "health/checks" && ROUTES.iter().any(|route| bind(route.1, segments).is_some()))
}

/// The segments that a route's path names.
type Bound = Vec<(&'static str, String)>;

fn find_route(method: &str, segments: &[String]) -> Result<(Role, Handler, Bound), Response> {
    let method = if method == "HEAD" { "GET" } else { method };
    let mut allowed = Vec::new();
    for (own_method, path, role, handler) in ROUTES {
        match bind(path, segments) {
            Some(bound) if *own_method == method => return Ok((*role, *handler, bound)),
            Some(_) => allowed.push(*own_method),
            None => {}
        }
    }
    let first = shorten(&segments[0]);
    Err(match method {
        _ if allowed.is_empty() => {
            Response::missing().logged(format!("the management API has no such path below /api/{first}"))
        }
        "OPTIONS" => Response::empty(200).with_header("Allow", allowed.join(", ")),
        "PUT" if first == "cluster-name" => Response::not_served("a change of the cluster's name"),
        _ => Response::empty(405).with_header("Allow", allowed.join(", ")).logged(format!(
            "this path below /api/{first} takes {}, and not {}",
            allowed.join(", "),
            shorten(method)
        )),
    })
}

/// Returns the segments that `path` names, if it matches. A name is never empty.
fn bind<'p>(path: &'p str, segments: &[String]) -> Option<Vec<(&'p str, String)>> {
    let mut bound = Vec::new();
    for (expected, segment) in path.split('/').zip(segments) {
        match expected.strip_prefix(':') {
            Some(name) if !segment.is_empty() => bound.push((name, segment.clone())),
            None if expected == segment => {}
            _ => return None,
        }
    }
    (path.split('/').count() == segments.len()).then_some(bound)
}

fn parse_query(query: &str) -> Result<Vec<(String, String)>, Response> {
    let mut parameters = Vec::new();
    for pair in query.replace('+', " ").split('&').filter(|pair| !pair.is_empty()) {
        let (name, value) = pair.split_once('=').unwrap_or((pair, "true"));
        let name = decode(name)?;
        if PARAMETERS.split(' ').all(|known| known != name) {
            return Err(Response::not_served(format!("the query parameter `{}`", shorten(&name))));
        }
        parameters.push((name, decode(value)?));
    }
    Ok(parameters)
}

fn decode(text: &str) -> Result<String, Response> {
    let decoded = percent_decode_str(text).decode_utf8();
    decoded.map(Into::into).map_err(|_| Response::bad_request("the path and the query must be in UTF-8"))
}

fn shorten(text: &str) -> String {
    strings::shorten(text, MAX_LOGGED_LENGTH, "")
}

fn authorize(call: &Call, role: Role) -> Result<(), Response> {
    let vhost = call.optional("vhost").and_then(|name| call.view.vhost(name));
    let (user, is_member) = (call.user, vhost.is_none_or(|vhost| call.may_open(vhost)));
    let (is_allowed, reason, needed) = match role {
        Member => (is_member, "User not authorised to access virtual host", "a permission in the virtual host"),
        Policymaker => (
            is_member && user.has_any_tag(&["policymaker"]),
            "User not authorised to access object",
            "the tag `policymaker` and a permission in the virtual host",
        ),
        Monitor => (user.has_any_tag(MONITORS), "Not monitor user", "the tag `monitoring`"),
        Administrator => (false, "Not administrator user", "the tag `administrator`"),
    };
    if is_allowed || user.has_any_tag(ADMINISTRATORS) { Ok(()) } else { Err(denied(user, reason, needed)) }
}
