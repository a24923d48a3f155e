//! Defines exchanges, and checks their declarations.

use std::fmt::Display;

use amqp::Restriction;
use amqp::v091::{AMQPValue, Exception, FieldTable, ReplyCode};

use crate::value;

/// The name of the argument and of the policy key.
pub(crate) const ALTERNATE_EXCHANGE: &str = "alternate-exchange";

pub(crate) fn precondition_failed(explanation: impl Display) -> Exception {
    Exception::new(ReplyCode::PreconditionFailed, explanation)
}

/// The rule by which an exchange selects bindings.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum ExchangeType {
    /// The binding key equals the routing key.
    #[default]
    Direct,
    /// Every binding matches.
    Fanout,
    /// The binding key is a pattern of words, in which `*` is one word and `#` any number of words.
    Topic,
    /// The binding's arguments match the message's headers.
    Headers,
    /// One of the bound classic queues on the publisher's node is chosen at random.
    LocalRandom,
}

impl ExchangeType {
    /// The name in Exchange.Declare.
    pub fn name(self) -> &'static str {
        match self {
            ExchangeType::Direct => "direct",
            ExchangeType::Fanout => "fanout",
            ExchangeType::Topic => "topic",
            ExchangeType::Headers => "headers",
            ExchangeType::LocalRandom => "x-local-random",
        }
    }

    /// Returns the type with this name, or RabbitMQ's error.
    pub fn parse(name: &str) -> Result<ExchangeType, Exception> {
        let all = [
            ExchangeType::Direct,
            ExchangeType::Fanout,
            ExchangeType::Topic,
            ExchangeType::Headers,
            ExchangeType::LocalRandom,
        ];
        all.into_iter().find(|kind| kind.name() == name).ok_or_else(|| ExchangeType::unknown(name))
    }

    /// The error for a type that the broker does not have. The names of the types of plugins begin with `x-`.
    pub fn unknown(name: &str) -> Exception {
        let exception = precondition_failed(format!("unknown exchange type '{name}'"));
        if name.starts_with("x-") { exception.because_of(Restriction::PluginExchange) } else { exception }
    }
}

/// The declaration of an exchange.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Exchange {
    /// The virtual host.
    pub vhost: String,
    /// The name; empty for the default exchange.
    pub name: String,
    /// The exchange's type.
    pub kind: ExchangeType,
    /// The declared flag. As in Khepri, every exchange survives a restart.
    pub durable: bool,
    /// Whether the exchange is deleted with the last binding of which it is the source.
    pub auto_delete: bool,
    /// Whether clients are forbidden to publish to the exchange.
    pub internal: bool,
    /// The arguments. Only `alternate-exchange` has an effect.
    pub arguments: FieldTable,
}

impl Exchange {
    /// Returns the exchanges that every virtual host has.
    pub(crate) fn predeclared(vhost: &str) -> [Exchange; 7] {
        [
            ("", ExchangeType::Direct, false),
            ("amq.direct", ExchangeType::Direct, false),
            ("amq.fanout", ExchangeType::Fanout, false),
            ("amq.headers", ExchangeType::Headers, false),
            ("amq.match", ExchangeType::Headers, false),
            ("amq.rabbitmq.trace", ExchangeType::Topic, true),
            ("amq.topic", ExchangeType::Topic, false),
        ]
        .map(|(name, kind, internal)| Exchange {
            vhost: vhost.to_owned(),
            name: name.to_owned(),
            kind,
            durable: true,
            internal,
            ..Exchange::default()
        })
    }

    pub(crate) fn alternate_argument(&self) -> Option<&AMQPValue> {
        self.arguments.inner().get(ALTERNATE_EXCHANGE)
    }

    /// Checks the declaration of an exchange that does not exist yet.
    pub(crate) fn check_new(&self) -> Result<(), Exception> {
        if self.name.starts_with("amq.") {
            let explanation = format!("exchange name '{}' contains reserved prefix 'amq.*'", self.name);
            return Err(Exception::new(ReplyCode::AccessRefused, explanation));
        }
        match self.alternate_argument().map(value::type_name) {
            None | Some("longstr") => Ok(()),
            Some(other) => {
                Err(precondition_failed(format!("invalid type '{other}' for arg '{ALTERNATE_EXCHANGE}' in {self}")))
            }
        }
    }

    /// Checks a repeated declaration of this exchange. Arguments other than `alternate-exchange` may differ.
    pub(crate) fn check_equivalent(&self, received: &Exchange) -> Result<(), Exception> {
        let differs = |key: &str, received: String, current: String| {
            let difference = format!("received {received} but current is {current}");
            Err(precondition_failed(format!("inequivalent arg '{key}' for {self}: {difference}")))
        };
        if received.kind != self.kind {
            return differs("type", format!("'{}'", received.kind.name()), format!("'{}'", self.kind.name()));
        }
        for (key, received, current) in [
            ("durable", received.durable, self.durable),
            ("auto_delete", received.auto_delete, self.auto_delete),
            ("internal", received.internal, self.internal),
        ] {
            if received != current {
                return differs(key, format!("'{received}'"), format!("'{current}'"));
            }
        }
        match (received.alternate_argument(), self.alternate_argument()) {
            (received, current) if received == current => Ok(()),
            (Some(received), Some(current)) => differs(ALTERNATE_EXCHANGE, quoted(received), quoted(current)),
            (received, current) => differs(ALTERNATE_EXCHANGE, with_type(received), with_type(current)),
        }
    }
}

/// Names the exchange as RabbitMQ's error texts do: `exchange 'X' in vhost '/'`.
impl Display for Exchange {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "exchange '{}' in vhost '{}'", self.name, self.vhost)
    }
}

fn quoted(argument: &AMQPValue) -> String {
    format!("'{}'", value::text(argument).map_or_else(|| value::erlang_term(argument), str::to_owned))
}

fn with_type(argument: Option<&AMQPValue>) -> String {
    match argument {
        Some(argument) => format!("the value {} of type '{}'", quoted(argument), value::type_name(argument)),
        None => "none".to_owned(),
    }
}
