// NestJS's Kafka client, which connects on first use: a request is accepted after its invoice is stored.
require("reflect-metadata");
const { createServer } = require("node:http");
const { json } = require("node:stream/consumers");
const { ClientProxyFactory, Transport } = require("@nestjs/microservices");
const { lastValueFrom } = require("rxjs");

const client = ClientProxyFactory.create({
  transport: Transport.KAFKA,
  options: { client: { brokers: process.env.KAFKA_BOOTSTRAP.split(",") }, producerOnlyMode: true },
});

createServer(async (request, response) => {
  try {
    const order = await json(request);
    await lastValueFrom(client.emit("invoices", { key: order.id, value: order }));
    response.writeHead(202).end();
  } catch (error) {
    console.error(`cannot send: ${error.message}`);
    response.writeHead(503).end();
  }
}).listen(8080);
