//! Exports and imports definitions.

use rabbitmq_definitions::Definitions;
use rabbitmq_metadata::{DEFAULT_VHOST, User};
use serde_json::Value;

use super::users::permissions;
use crate::call::{Call, Handled};
use crate::view::Vhost;
use crate::{Action, Response, View};

pub fn export(call: &Call) -> Handled {
    let mut document = match call.optional("vhost") {
        Some(_) => of_vhost(call.view, call.vhost().map_err(|_| Response::bad_request("vhost_not_found"))?),
        None => of_cluster(call.view),
    };
    for key in ["rabbit_version", "rabbitmq_version", "product_version"] {
        document[key] = call.view.release().into();
    }
    document["product_name"] = "RabbitMQ".into();
    call.object(document)
}

fn of_cluster(view: &View) -> Value {
    let (mut definitions, users) = (view.metadata.export(None), view.accounts.users());
    match view.root_vhost {
        Some(name) => definitions.rename_vhost(DEFAULT_VHOST, name),
        None => definitions.vhosts.retain(|vhost| vhost.name != DEFAULT_VHOST),
    }
    definitions.permissions = permissions(view, &view.vhosts(), &users);
    definitions.users = users.into_iter().map(User::to_json).collect();
    definitions.to_json()
}

/// The entries do not name their virtual host, so that they can be imported into another.
fn of_vhost(view: &View, vhost: Vhost) -> Value {
    let mut document = view.metadata.export(Some(vhost.stored.name())).to_json();
    let lists = document.as_object_mut().expect("definitions are an object");
    lists.retain(|key, _| ["parameters", "policies", "queues", "exchanges", "bindings"].contains(&key.as_str()));
    for entry in lists.values_mut().filter_map(Value::as_array_mut).flatten().filter_map(Value::as_object_mut) {
        entry.remove("vhost");
    }
    document
}

pub fn import(call: &Call) -> Handled {
    let vhost = call.optional("vhost").map(|_| call.target_vhost()).transpose()?;
    let document = serde_json::from_slice(call.body).map_err(|_| Response::bad_request("failed_to_parse_json"))?;
    let definitions = Definitions::from_json(&document, vhost.map(|it| it.name), call.view.version);
    let definitions = definitions.map_err(Response::bad_request)?;
    if call.view.stored_name(DEFAULT_VHOST).is_none() && definitions.vhost(DEFAULT_VHOST).is_some() {
        return Err(super::vhosts::root_not_served());
    }
    let response = definitions.warnings().into_iter().fold(Response::empty(204), Response::logged);
    Ok(Action::Import(Box::new(definitions), response))
}
