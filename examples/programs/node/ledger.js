// Books each order in euros, at the exchange rate that another service provides.

import { Kafka, Partitioners, logLevel } from "kafkajs";

const brokers = (process.env.KAFKA_BOOTSTRAP ?? "localhost:9092").split(",");
const ratesUrl = process.env.RATES_URL ?? "http://localhost:8080";

async function toBooking(message) {
  const order = JSON.parse(message.value);
  const response = await fetch(`${ratesUrl}/rates/${order.currency}`, { signal: AbortSignal.timeout(2000) });
  if (!response.ok) throw new Error(`no rate for ${order.currency}: status ${response.status}`);
  const { rate } = await response.json();
  return { key: message.key, value: JSON.stringify({ id: order.id, cents: Math.round(order.cents * rate) }) };
}

const kafka = new Kafka({ brokers, logLevel: logLevel.WARN });
const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1, createPartitioner: Partitioners.DefaultPartitioner });
const consumer = kafka.consumer({ groupId: "ledger", sessionTimeout: 6000, heartbeatInterval: 1000, maxWaitTimeInMs: 1000 });

consumer.on(consumer.events.CRASH, ({ payload }) => {
  if (!payload.restart) process.exit(1);
});
process.once("SIGTERM", () => consumer.disconnect().finally(() => process.exit()));

await producer.connect();
await consumer.connect();
await consumer.subscribe({ topic: "orders", fromBeginning: true });
await consumer.run({
  eachMessage: async ({ message }) => {
    const booking = await toBooking(message);
    await producer.send({ topic: "bookings", messages: [booking] });
    console.log(`booked ${booking.value}`);
  },
});
