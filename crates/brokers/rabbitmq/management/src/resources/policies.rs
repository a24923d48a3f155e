//! The policies and the operator policies.

pub use rabbitmq_metadata::PolicyKind::{Operator, Regular};
use rabbitmq_metadata::{Command, Policy, PolicyKind};
use serde_json::Value;

use crate::call::{ADMINISTRATORS, Call, Handled};
use crate::view::Vhost;
use crate::{Action, Response};

pub fn list(call: &Call, kind: PolicyKind) -> Handled {
    let vhosts = call.listed_vhosts(ADMINISTRATORS)?;
    call.list(vhosts.iter().flat_map(|vhost| vhost.stored.policies(kind).map(|it| describe(*vhost, it))).collect())
}

pub fn get(call: &Call, kind: PolicyKind) -> Handled {
    call.object(describe(call.vhost()?, find(call, kind)?))
}

pub fn put(call: &Call, kind: PolicyKind) -> Handled {
    let (vhost, body) = (call.target_vhost()?, call.body(&["pattern", "definition"])?);
    let policy = Policy::from_json(vhost.stored.name(), call.segment("name"), &body, kind, call.view.version)
        .map_err(|reason| Response::bad_request(format!("Validation failed\n\n{reason}\n")))?;
    let response = policy.warnings().into_iter().fold(Response::stored(find(call, kind).is_ok()), Response::logged);
    Ok(Action::Change(vec![Command::set_policy(kind, policy)], response))
}

pub fn delete(call: &Call, kind: PolicyKind) -> Handled {
    let policy = find(call, kind)?;
    Ok(Action::Change(vec![Command::clear_policy(kind, &policy.vhost, &policy.name)], Response::empty(204)))
}

fn find<'a>(call: &Call<'a>, kind: PolicyKind) -> Result<&'a Policy, Response> {
    call.vhost()?.stored.policy(kind, call.segment("name")).ok_or_else(Response::missing)
}

fn describe(vhost: Vhost, policy: &Policy) -> Value {
    let mut object = policy.to_json();
    object["vhost"] = vhost.name.into();
    object
}
