// amqp-connection-manager, which reconnects by itself: acknowledges an order after the confirm of its invoice.
const amqp = require('amqp-connection-manager');

// RabbitMQ 4.1 refuses the default frame size of amqplib before 0.10.7.
const connection = amqp.connect([`${process.env.AMQP_URL}?frameMax=131072`], { connectionOptions: { timeout: 10000 } });
connection.on('connect', () => console.error('connected'));
connection.on('disconnect', ({ err }) => console.error('disconnected:', err?.message));
const publisher = connection.createChannel();

async function subscribe(channel) {
  let isOpen = true;
  channel.on('close', () => (isOpen = false));
  await channel.prefetch(10);
  await channel.consume('orders', async (order) => {
    if (order === null) throw new Error('the broker has cancelled the subscription');
    await publisher.sendToQueue('invoices', order.content, { persistent: true });
    if (isOpen) channel.ack(order);
  });
}

connection.createChannel({ setup: subscribe });
