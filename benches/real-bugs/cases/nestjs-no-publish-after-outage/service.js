// An HTTP API on NestJS's RabbitMQ client: responds with 202 after the confirm, and otherwise with 503.
require('reflect-metadata');
const { createServer } = require('node:http');
const { json } = require('node:stream/consumers');
const { ClientRMQ } = require('@nestjs/microservices');
const { from, lastValueFrom, timeout } = require('rxjs');

const client = new ClientRMQ({
  urls: [process.env.AMQP_URL],
  queue: 'invoices',
  persistent: true,
  queueOptions: { durable: true, arguments: { 'x-queue-type': 'quorum' } },
  socketOptions: { timeout: 10000 },
  serializer: { serialize: (packet) => packet.data },
});

async function bill(request, response) {
  try {
    const order = await json(request);
    await lastValueFrom(client.emit('order', order).pipe(timeout(4000)));
    response.statusCode = 202;
  } catch (error) {
    console.error('not published:', (error.err ?? error).message);
    response.statusCode = 503;
  }
  response.end();
}

// A failure of the first connection ends the process.
lastValueFrom(from(client.connect()).pipe(timeout(30000))).then(() => createServer(bill).listen(8080, '0.0.0.0'));
