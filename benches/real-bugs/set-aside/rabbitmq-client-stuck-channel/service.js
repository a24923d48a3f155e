// An HTTP API on rabbitmq-client: declares the queue, publishes, and responds with 202 after the confirm.
const { createServer } = require('node:http');
const { buffer } = require('node:stream/consumers');
const { Connection } = require('rabbitmq-client');

// RabbitMQ 4.1 refuses the default frame size of older clients.
const rabbit = new Connection({ url: process.env.AMQP_URL, frameMax: 131072, heartbeat: 10, retryHigh: 5000 });
rabbit.on('error', (error) => console.error('connection:', error.message));
const publisher = rabbit.createPublisher({ confirm: true });

async function send(queue, body) {
  await rabbit.queueDeclare({ queue, durable: true, arguments: { 'x-queue-type': 'quorum' } });
  await publisher.send({ routingKey: queue, durable: true }, body);
}

createServer(async (request, response) => {
  try {
    await send('invoices', await buffer(request));
    response.statusCode = 202;
  } catch (error) {
    console.error('not published:', error.message);
    response.statusCode = 503;
  }
  response.end();
}).listen(8080, '0.0.0.0');
