//! The users and their permissions.

use rabbitmq_metadata::{Command, Permission, User};
use serde_json::{Value, json};

use crate::body::short;
use crate::call::{ADMINISTRATORS, Call, Handled};
use crate::view::Vhost;
use crate::{Action, Response, View};

pub fn whoami(call: &Call) -> Handled {
    call.object(json!({"name": call.user.name, "tags": call.user.tags, "is_internal_user": true}))
}

pub fn list(call: &Call) -> Handled {
    call.list(call.view.accounts.users().into_iter().map(User::to_json).collect())
}

pub fn list_without_permissions(call: &Call) -> Handled {
    let (accounts, vhosts) = (call.view.accounts, call.view.vhosts());
    let has_none = |user: &&User| !vhosts.iter().any(|vhost| accounts.may_open(&user.name, vhost.stored.name()));
    call.list(accounts.users().into_iter().filter(has_none).map(User::to_json).collect())
}

pub fn get(call: &Call) -> Handled {
    call.object(find(call)?.to_json())
}

pub fn put(call: &Call) -> Handled {
    let (name, body) = (short(call.segment("user"))?, call.body(&[])?);
    let user = User::from_json(name.as_str(), &body).map_err(Response::bad_request)?;
    let response = Response::stored(find(call).is_ok());
    let response = response.ignoring(&body, &["limits", "permissions"], &format!("user '{name}'"));
    Ok(Action::Change(vec![Command::SetUser(user)], response))
}

pub fn delete(call: &Call) -> Handled {
    Ok(Action::Change(vec![Command::DeleteUser(find(call)?.name.clone())], Response::empty(204)))
}

fn find<'a>(call: &Call<'a>) -> Result<&'a User, Response> {
    call.view.accounts.user(call.segment("user")).ok_or_else(Response::missing)
}

pub fn list_permissions(call: &Call) -> Handled {
    let users = if call.optional("user").is_some() { vec![find(call)?] } else { call.view.accounts.users() };
    call.list(permissions(call.view, &call.listed_vhosts(ADMINISTRATORS)?, &users))
}

pub fn get_permission(call: &Call) -> Handled {
    call.object(permissions(call.view, &[call.vhost()?], &[find(call)?]).pop().ok_or_else(Response::missing)?)
}

pub fn put_permission(call: &Call) -> Handled {
    let (Ok(vhost), Ok(user)) = (call.vhost(), find(call)) else {
        return Err(Response::bad_request("vhost_or_user_not_found"));
    };
    let (vhost, body) = (vhost.stored.name(), call.body(&["configure", "write", "read"])?);
    let permission = Permission::from_json(&user.name, vhost, &body).map_err(Response::bad_request)?;
    let response = Response::stored(call.view.accounts.may_open(&user.name, vhost));
    Ok(Action::Change(vec![Command::SetPermission(permission)], response))
}

pub fn delete_permission(call: &Call) -> Handled {
    let (vhost, user) = (call.vhost()?.stored.name(), &find(call)?.name);
    if !call.view.accounts.may_open(user, vhost) {
        return Err(Response::missing());
    }
    Ok(Action::Change(vec![Command::ClearPermission { user: user.clone(), vhost: vhost.into() }], Response::empty(204)))
}

/// The permissions that these users have in these virtual hosts.
pub fn permissions(view: &View, vhosts: &[Vhost], users: &[&User]) -> Vec<Value> {
    let mut entries = Vec::new();
    for vhost in vhosts {
        for mut permission in users.iter().filter_map(|user| view.accounts.permission(&user.name, vhost.stored.name()))
        {
            permission.vhost = vhost.name.into();
            entries.push(permission.to_json());
        }
    }
    entries
}
