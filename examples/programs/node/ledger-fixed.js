// Books each order in euros, at the exchange rate that another service provides. A transaction stores the bookings together with the
// offset of their orders.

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

async function commit(batch, bookings) {
  const partitions = [{ partition: batch.partition, offset: String(BigInt(batch.lastOffset()) + 1n) }];
  try {
    const transaction = await producer.transaction();
    await transaction.send({ topic: "bookings", messages: bookings });
    await transaction.sendOffsets({ consumerGroupId: "ledger", topics: [{ topic: batch.topic, partitions }] });
    await transaction.commit();
  } catch (error) {
    // The transaction's outcome is unknown. The next process continues at the offset that Kafka has stored.
    console.error(`cannot commit: ${error.message}`);
    process.exit(1);
  }
}

const kafka = new Kafka({ brokers, logLevel: logLevel.WARN });
const producer = kafka.producer({
  // kafkajs fences an old process only by this id, so the service runs as one instance.
  transactionalId: "ledger",
  idempotent: true,
  maxInFlightRequests: 1,
  createPartitioner: Partitioners.DefaultPartitioner,
});
const consumer = kafka.consumer({ groupId: "ledger", sessionTimeout: 6000, heartbeatInterval: 1000, maxWaitTimeInMs: 1000 });

consumer.on(consumer.events.CRASH, ({ payload }) => {
  if (!payload.restart) process.exit(1);
});
process.once("SIGTERM", () => consumer.disconnect().finally(() => process.exit()));

await producer.connect();
// The first transaction ends that of the previous process, which must happen before the consumer reads its offsets.
await (await producer.transaction()).abort();
await consumer.connect();
await consumer.subscribe({ topic: "orders", fromBeginning: true });
await consumer.run({
  autoCommit: false,
  eachBatch: async ({ batch, heartbeat }) => {
    const bookings = [];
    for (const message of batch.messages) {
      bookings.push(await toBooking(message));
      await heartbeat();
    }
    await commit(batch, bookings);
    for (const booking of bookings) console.log(`booked ${booking.value}`);
  },
});
