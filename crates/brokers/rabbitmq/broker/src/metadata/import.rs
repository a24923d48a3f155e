//! Imports definitions as `rabbit_definitions` does: policies and users are replaced, and queues and exchanges stay.

use amqp::v091::{Exception, ReplyCode};
use rabbitmq_definitions::Definitions;
use rabbitmq_metadata::{Binding, Command, Exchange, Metadata, Permission, PolicyKind, Queue, QueueKind, User};
use rabbitmq_queue::{Declaration, QueueName};

use crate::config::Config;
use crate::handle::Handle;
use crate::options::StartOptions;

/// One change of an import, with the entry that its errors name.
struct Step {
    subject: String,
    change: Change,
}

enum Change {
    Command(Command),
    Queue(Declaration),
}

/// Checks that a new node with this configuration and these options can import the definitions.
///
/// # Errors
/// The first entry that RabbitMQ would refuse, and the reason.
pub fn check_definitions(definitions: &Definitions, config: &Config, options: &StartOptions) -> Result<(), String> {
    let mut metadata = Metadata::new();
    for vhost in config.virtual_hosts.iter().chain([&config.settings.default_vhost]) {
        metadata.apply(0, Command::AddVirtualHost(config.stored_vhost(vhost).into()));
    }
    rehearse(metadata, &steps(definitions, config)?, &options.configured_users(&config.settings), config)
}

/// The changes in the order of their dependencies, with the stored names of virtual hosts.
fn steps(definitions: &Definitions, config: &Config) -> Result<Vec<Step>, String> {
    let (mut definitions, default) = (definitions.clone(), &config.settings.default_vhost);
    definitions.rename_vhost(default, config.stored_vhost(default));
    let mut steps = Vec::new();
    let mut add = |subject: String, command: Result<Command, String>| {
        let change = Change::Command(command.map_err(|reason| format!("{subject}: {reason}"))?);
        steps.push(Step { subject, change });
        Ok::<(), String>(())
    };
    for vhost in &definitions.vhosts {
        let (subject, kind) = (format!("vhost '{}'", vhost.name), vhost.default_queue_type.map(QueueKind::from));
        add(subject.clone(), Ok(Command::AddVirtualHost(vhost.name.clone())))?;
        if kind.is_some() {
            add(subject, Ok(Command::SetDefaultQueueKind { vhost: vhost.name.clone(), kind }))?;
        }
    }
    for entry in &definitions.users {
        let name = entry["name"].as_str().unwrap_or_default();
        add(format!("user '{name}'"), User::from_json(name, entry).map(Command::SetUser))?;
    }
    for entry in &definitions.permissions {
        let [user, vhost] = ["user", "vhost"].map(|key| entry[key].as_str().unwrap_or_default());
        let permission = Permission::from_json(user, vhost, entry);
        add(format!("permission of '{user}' in vhost '{vhost}'"), permission.map(Command::SetPermission))?;
    }
    for kind in PolicyKind::ALL {
        for policy in definitions.policies(kind) {
            let subject = format!("{} '{}' in vhost '{}'", kind.name(), policy.name, policy.vhost);
            add(subject, Ok(Command::set_policy(kind, policy.clone())))?;
        }
    }
    for entry in &definitions.exchanges {
        add(entry.to_string(), Exchange::try_from(entry).map(Command::DeclareExchange).map_err(|it| it.explanation))?;
    }
    for entry in &definitions.queues {
        let (name, arguments) = (QueueName::new(&entry.vhost, &entry.name), entry.arguments.clone());
        let (durable, auto_delete) = (entry.durable, entry.auto_delete);
        let declaration = Declaration { name, durable, exclusive: false, auto_delete, arguments };
        steps.push(Step { subject: entry.to_string(), change: Change::Queue(declaration) });
    }
    let bind = |entry| Change::Command(Command::Bind(Binding::from(entry)));
    steps.extend(definitions.bindings.iter().map(|entry| Step { subject: entry.to_string(), change: bind(entry) }));
    Ok(steps)
}

impl Step {
    /// Whether the metadata has the step's entity, so that the step is left out.
    fn is_done(&self, metadata: &Metadata) -> bool {
        let has_policy = |kind, policy: &rabbitmq_metadata::Policy| {
            metadata.vhost(&policy.vhost).is_some_and(|vhost| vhost.policy(kind, &policy.name) == Some(policy))
        };
        match &self.change {
            Change::Queue(Declaration { name, .. }) => {
                metadata.vhost(&name.vhost).is_some_and(|vhost| vhost.queue(&name.name).is_some())
            }
            Change::Command(Command::DeclareExchange(exchange)) => {
                metadata.vhost(&exchange.vhost).is_some_and(|vhost| vhost.exchange(&exchange.name).is_some())
            }
            Change::Command(Command::SetPolicy(policy)) => has_policy(PolicyKind::Regular, policy),
            Change::Command(Command::SetOperatorPolicy(policy)) => has_policy(PolicyKind::Operator, policy),
            Change::Command(_) => false,
        }
    }

    /// The user whom the step creates or gives a permission.
    fn user(&self) -> Option<&str> {
        match &self.change {
            Change::Command(Command::SetUser(user)) => Some(&user.name),
            Change::Command(Command::SetPermission(permission)) => Some(&permission.user),
            _ => None,
        }
    }

    fn error(&self, exception: &Exception) -> String {
        format!("{}: {}", self.subject, exception.explanation)
    }
}

/// Applies the steps to a copy of the metadata, so that invalid definitions change nothing.
fn rehearse(mut metadata: Metadata, steps: &[Step], users: &[User], config: &Config) -> Result<(), String> {
    let first_index = metadata.queues().last().map_or(0, |queue| queue.id) + 1;
    for (step, index) in steps.iter().zip(first_index..) {
        let command = match &step.change {
            _ if step.is_done(&metadata) => continue,
            Change::Command(Command::SetPermission(it)) if metadata.accounts(users).user(&it.user).is_none() => {
                return Err(format!("{}: the user does not exist", step.subject));
            }
            Change::Command(command) => command.clone(),
            Change::Queue(declaration) => {
                let mut declaration = declaration.clone();
                let QueueName { vhost, name } = declaration.name.clone();
                super::creation::add_default_type(&mut declaration, &metadata, config);
                let kind =
                    declaration.validate(false, config.version.into()).map_err(|error| step.error(&error))?.into();
                Command::DeclareQueue(Queue { vhost, name, kind, members: vec![1], ..Queue::default() })
            }
        };
        metadata.apply(index, command).result.map_err(|error| step.error(&error))?;
    }
    Ok(())
}

impl Handle {
    /// Imports definitions for a client. The caller reports [`Definitions::warnings`].
    ///
    /// # Errors
    /// The entry and the reason. Only a timeout or a concurrent change leaves a part imported.
    pub async fn import_definitions(&self, definitions: &Definitions) -> Result<(), String> {
        for step in self.checked_steps(definitions)? {
            self.execute_step(&step).await.map_err(|error| step.error(&error))?;
        }
        Ok(())
    }

    /// Imports definitions when the node starts, however long that takes. The configured users stay as they are.
    pub async fn load_definitions(&self, definitions: &Definitions) -> Result<(), String> {
        let is_configured = |name: &str| self.with(|node| node.ctx.users.iter().any(|user| user.name == name));
        for step in self.checked_steps(definitions)?.into_iter().filter(|it| !it.user().is_some_and(is_configured)) {
            while let Err(error) = self.execute_step(&step).await {
                if error.code != ReplyCode::InternalError {
                    return Err(step.error(&error));
                }
            }
        }
        Ok(())
    }

    fn checked_steps(&self, definitions: &Definitions) -> Result<Vec<Step>, String> {
        self.with(|node| {
            let steps = steps(definitions, &node.ctx.config)?;
            rehearse(node.metadata.state.clone(), &steps, &node.ctx.users, &node.ctx.config).map(|()| steps)
        })
    }

    /// A timeout is an `InternalError`.
    async fn execute_step(&self, step: &Step) -> Result<(), Exception> {
        match &step.change {
            _ if self.with(|node| step.is_done(&node.metadata.state)) => Ok(()),
            Change::Command(command) => {
                let timeout = || Err(Exception::new(ReplyCode::InternalError, "the metadata store timed out"));
                self.change(command.clone()).await.unwrap_or_else(timeout).map(drop)
            }
            Change::Queue(declaration) => {
                let mut declaration = declaration.clone();
                let version = self.with(|node| {
                    node.complete_declaration(&mut declaration);
                    node.ctx.queue_version()
                });
                self.create_queue(&declaration, declaration.validate(false, version)?, None).await.map(drop)
            }
        }
    }
}
