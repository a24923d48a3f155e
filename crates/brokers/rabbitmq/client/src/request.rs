//! Builds the usual methods for [`crate::Channel::call`] and [`crate::Channel::send`]. A name may have at most 255 bytes.

use amqp::v091::{FieldTable, Method};

/// Exchange.Declare of a durable exchange.
pub fn declare_exchange(exchange: &str, exchange_type: &str, arguments: FieldTable) -> Method {
    Method::ExchangeDeclare {
        ticket: 0,
        exchange: exchange.into(),
        exchange_type: exchange_type.into(),
        passive: false,
        durable: true,
        auto_delete: false,
        internal: false,
        nowait: false,
        arguments,
    }
}

/// Queue.Declare of a queue that is neither exclusive nor auto-delete.
pub fn declare_queue(queue: &str, durable: bool, arguments: FieldTable) -> Method {
    queue_declare(queue, false, durable, arguments)
}

/// A passive Queue.Declare, whose response has the numbers of ready messages and of consumers.
pub fn inspect_queue(queue: &str) -> Method {
    queue_declare(queue, true, false, FieldTable::default())
}

fn queue_declare(queue: &str, passive: bool, durable: bool, arguments: FieldTable) -> Method {
    let queue = queue.into();
    Method::QueueDeclare {
        ticket: 0,
        queue,
        passive,
        durable,
        exclusive: false,
        auto_delete: false,
        nowait: false,
        arguments,
    }
}

/// Queue.Bind.
pub fn bind_queue(queue: &str, exchange: &str, routing_key: &str, arguments: FieldTable) -> Method {
    let (queue, exchange, routing_key) = (queue.into(), exchange.into(), routing_key.into());
    Method::QueueBind { ticket: 0, queue, exchange, routing_key, nowait: false, arguments }
}

/// Exchange.Bind.
pub fn bind_exchange(destination: &str, source: &str, routing_key: &str, arguments: FieldTable) -> Method {
    let (destination, source, routing_key) = (destination.into(), source.into(), routing_key.into());
    Method::ExchangeBind { ticket: 0, destination, source, routing_key, nowait: false, arguments }
}

/// Confirm.Select, which switches publisher confirms on.
pub fn select_confirms() -> Method {
    Method::ConfirmSelect { nowait: false }
}

/// Basic.Qos for each later consumer of the channel. 0 means no limit.
pub fn prefetch(prefetch_count: u16) -> Method {
    Method::BasicQos { prefetch_size: 0, prefetch_count, global_qos: false }
}

/// Basic.Consume with the queue's name as the consumer's tag.
pub fn consume(queue: &str, no_ack: bool, arguments: FieldTable) -> Method {
    let (queue, consumer_tag) = (queue.into(), queue.into());
    Method::BasicConsume {
        ticket: 0,
        queue,
        consumer_tag,
        no_local: false,
        no_ack,
        exclusive: false,
        nowait: false,
        arguments,
    }
}

/// Basic.Cancel of the consumer that [`consume`] started.
pub fn cancel(queue: &str) -> Method {
    Method::BasicCancel { consumer_tag: queue.into(), nowait: false }
}

/// Basic.Get. [`crate::Delivery::from_command`] reads the response.
pub fn get(queue: &str, no_ack: bool) -> Method {
    Method::BasicGet { ticket: 0, queue: queue.into(), no_ack }
}

/// Basic.Ack of one delivery.
pub fn ack(delivery_tag: u64) -> Method {
    Method::BasicAck { delivery_tag, multiple: false }
}

/// Basic.Nack of one delivery.
pub fn nack(delivery_tag: u64, requeue: bool) -> Method {
    Method::BasicNack { delivery_tag, multiple: false, requeue }
}
