// KafkaJS: an order is committed after its handler has stored the invoice.
const { Kafka, logLevel } = require("kafkajs");

function fail(error) {
  console.error(error);
  process.exit(1);
}

async function main() {
  const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP.split(","), logLevel: logLevel.WARN });
  const invoices = kafka.producer();
  const orders = kafka.consumer({ groupId: "billing" });
  orders.on(orders.events.CRASH, ({ payload }) => fail(payload.error));
  await invoices.connect();
  await orders.connect();
  await orders.subscribe({ topic: "orders", fromBeginning: true });
  await orders.run({
    eachMessage: ({ message: { key, value } }) => invoices.send({ topic: "invoices", messages: [{ key, value }] }).catch(fail),
  });
}

main().catch(fail);
