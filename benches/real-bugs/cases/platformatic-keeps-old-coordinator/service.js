// Platformatic's client: commits an order after its invoice is stored. The next commit makes up for one that fails.

// Version 2 needs this function, which Node.js 20 lacks.
Promise.withResolvers ??= () => {
  const parts = {};
  return { promise: new Promise((resolve, reject) => Object.assign(parts, { resolve, reject })), ...parts };
};
const { Consumer, Producer } = require('@platformatic/kafka');

async function bill() {
  // A JoinGroup may wait for the session of a dead member, so its timeout must be longer.
  const cluster = { clientId: 'billing', bootstrapBrokers: process.env.KAFKA_BOOTSTRAP.split(','), requestTimeout: 40000 };
  const invoices = new Producer(cluster);
  const consumer = new Consumer({ ...cluster, groupId: 'billing', sessionTimeout: 20000, rebalanceTimeout: 30000 });
  const orders = await consumer.consume({ topics: ['orders'], mode: 'committed', fallbackMode: 'earliest', autocommit: false, maxWaitTime: 500 });
  for await (const order of orders) {
    await invoices.send({ acks: -1, messages: [{ topic: 'invoices', key: order.key, value: order.value }] });
    await order.commit().catch((error) => console.error('not committed:', error.message));
  }
}

bill().catch(console.error).finally(() => process.exit(1));
