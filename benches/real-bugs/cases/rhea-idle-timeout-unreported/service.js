// rhea, which reconnects by itself: accepts an order after the broker has accepted its invoice.
const container = require('rhea');

const { hostname, port } = new URL(process.env.AMQP_URL);
const connection = container.connect({
  host: hostname,
  port,
  username: 'billing',
  idle_time_out: 10000,
  initial_reconnect_delay: 1000,
  max_reconnect_delay: 5000,
});
const invoices = connection.open_sender('invoices');
connection.open_receiver({ source: 'orders', autoaccept: false, credit_window: 10 });
const orderOfInvoice = new Map();

container.on('message', ({ message, delivery }) => {
  orderOfInvoice.set(invoices.send({ body: message.body, durable: true }), delivery);
});
container.on('accepted', ({ delivery }) => {
  orderOfInvoice.get(delivery)?.accept();
  orderOfInvoice.delete(delivery);
});
container.on('disconnected', () => {
  console.error('disconnected');
  orderOfInvoice.clear();
});
for (const event of ['rejected', 'released', 'sender_close', 'receiver_close', 'session_close', 'connection_close']) {
  container.on(event, () => {
    throw new Error(event);
  });
}
