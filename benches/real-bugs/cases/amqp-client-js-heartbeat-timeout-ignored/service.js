// amqp-client.js with heartbeats: acknowledges an order after the confirm of its invoice.
const { AMQPClient } = require('@cloudamqp/amqp-client');

function fail(error) {
  console.error('exiting:', error.message ?? error);
  process.exit(1);
}

async function main() {
  const client = new AMQPClient(`${process.env.AMQP_URL}?heartbeat=20`);
  client.onerror = fail;
  await client.connect();
  const channel = await client.channel();
  await channel.confirmSelect();
  await channel.prefetch(10);

  async function bill(order) {
    await channel.basicPublish('', 'invoices', order.body, { deliveryMode: 2 });
    await order.ack();
  }

  const consumer = await channel.basicConsume('orders', { noAck: false }, (order) => bill(order).catch(fail));
  await consumer.wait();
  fail('the subscription has ended');
}

main().catch(fail);
