// Moleculer's channels, which reconnect by themselves: an order is acknowledged after its handler has printed it.
const { ServiceBroker } = require('moleculer');
const { Middleware } = require('@moleculer/channels');

const amqp = {
  url: process.env.AMQP_URL,
  socketOptions: { timeout: 10000 },
  queueOptions: { durable: true, arguments: { 'x-queue-type': 'quorum' } },
};
const broker = new ServiceBroker({ logLevel: 'warn', middlewares: [Middleware({ adapter: { type: 'AMQP', options: { amqp } } })] });
broker.createService({ name: 'billing', channels: { orders: async (order) => console.log(`billed ${order.id}`) } });
broker.start();
