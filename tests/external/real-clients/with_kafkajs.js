// Tests kafkajs, an independent client in JavaScript. Reports in the format of checks.py.

const { CompressionTypes, ConfigResourceTypes, Kafka, logLevel } = require("kafkajs");

const brokers = process.argv[2].split(",");
const kafka = new Kafka({ clientId: "judge", brokers, logLevel: logLevel.NOTHING, retry: { retries: 8 } });
const counts = { passed: 0, failed: 0 };

async function check(what, body) {
  const began = Date.now();
  try {
    await body();
    counts.passed += 1;
    console.log(`ok: ${what} [${((Date.now() - began) / 1000).toFixed(1)} s]`);
  } catch (error) {
    counts.failed += 1;
    console.log(`FAILED: ${what}\n${error.stack}`);
  }
}

function equal(found, wanted, what) {
  const [one, other] = [JSON.stringify(found), JSON.stringify(wanted)];
  if (one !== other) throw new Error(`${what} is ${one.slice(0, 200)}, and should be ${other.slice(0, 200)}`);
}

async function until(what, condition, seconds = 60) {
  const end = Date.now() + seconds * 1000;
  while (!(await condition())) {
    if (Date.now() > end) throw new Error(`not within ${seconds} s: ${what}`);
    await new Promise((done) => setTimeout(done, 100));
  }
}

async function using(client, body) {
  await client.connect();
  try {
    return await body(client);
  } finally {
    await client.disconnect();
  }
}

const create = (topic, numPartitions = 3) =>
  using(kafka.admin(), (admin) =>
    admin.createTopics({ waitForLeaders: true, topics: [{ topic, numPartitions, replicationFactor: 3 }] }));

const values = (name, count) => Array.from({ length: count }, (_, n) => `${name} ${n}`);

async function produce(topic, sent, { acks = -1, compression = CompressionTypes.None, ...options } = {}) {
  const messages = sent.map((value, n) => ({ key: `key-${n % 10}`, value }));
  await using(kafka.producer(options), (producer) => producer.send({ topic, acks, compression, messages }));
}

/** Starts a group member that collects the records that it reads. */
async function member(topic, groupId, read) {
  const consumer = kafka.consumer({ groupId, sessionTimeout: 6000, heartbeatInterval: 1000, rebalanceTimeout: 10000, maxWaitTimeInMs: 200 });
  const owned = { count: 0 };
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    owned.count = (payload.memberAssignment[topic] ?? []).length;
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void read.push(message.value.toString()) });
  return { owned, leave: () => consumer.disconnect() };
}

async function thereAndBack(topic, options) {
  await create(topic);
  const sent = values(topic, 300);
  await produce(topic, sent, options);
  const read = [];
  const reader = await member(topic, `${topic}-readers`, read);
  try {
    await until("300 records", () => read.length >= 300);
    equal(read.sort(), [...sent].sort(), "what was read");
  } finally {
    await reader.leave();
  }
}

async function takeover() {
  await create("js-shared", 4);
  const read = [];
  const [first, second] = [await member("js-shared", "js-sharing", read), await member("js-shared", "js-sharing", read)];
  try {
    await until("each owns two", () => first.owned.count === 2 && second.owned.count === 2);
    await produce("js-shared", values("shared", 200));
    await until("200 records", () => read.length >= 200);
    await first.leave();
    await until("the other owns all", () => second.owned.count === 4);
    await produce("js-shared", values("more", 100));
    await until("100 more", () => new Set(read).size === 300);
  } finally {
    await second.leave();
  }
}

async function administer() {
  await create("js-admin", 2);
  await produce("js-admin", values("admin", 10));
  await using(kafka.admin(), async (admin) => {
    const cluster = await admin.describeCluster();
    equal(cluster.brokers.length, 3, "the number of brokers");
    const offsets = await admin.fetchTopicOffsets("js-admin");
    equal(offsets.reduce((sum, { high }) => sum + Number(high), 0), 10, "the sum of the ends");
    await admin.createPartitions({ topicPartitions: [{ topic: "js-admin", count: 4 }] });
    await until("four partitions", async () =>
      (await admin.fetchTopicMetadata({ topics: ["js-admin"] })).topics[0].partitions.length === 4);
    const resources = [{ type: ConfigResourceTypes.TOPIC, name: "js-admin", configNames: ["min.insync.replicas"] }];
    const described = await admin.describeConfigs({ includeSynonyms: false, resources });
    equal(described.resources[0].configEntries.map(({ configName }) => configName), ["min.insync.replicas"], "the settings");
    await admin.setOffsets({ groupId: "js-set", topic: "js-admin", partitions: [{ partition: 0, offset: "1" }] });
    const committed = await admin.fetchOffsets({ groupId: "js-set", topics: ["js-admin"] });
    equal(committed[0].partitions.find(({ partition }) => partition === 0).offset, "1", "the committed offset");
    equal((await admin.listGroups()).groups.some(({ groupId }) => groupId === "js-set"), true, "whether the group is listed");
    equal((await admin.describeGroups(["js-set"])).groups[0].state, "Empty", "the group's state");
    await admin.deleteGroups(["js-set"]);
    await admin.deleteTopics({ topics: ["js-admin"] });
    await until("the topic is gone", async () => !(await admin.listTopics()).includes("js-admin"));
  });
}

async function main() {
  for (const acks of [1, -1]) await check(`300 records with acks=${acks} are read again`, () => thereAndBack(`js-acks${acks}`, { acks }));
  await check("300 records with gzip are read again", () => thereAndBack("js-gzip", { compression: CompressionTypes.GZIP }));
  await check("the idempotent producer's 300 records are there once each", () =>
    thereAndBack("js-idempotent", { idempotent: true, maxInFlightRequests: 1 }));
  await check("a group of two reads all, and one takes over when the other leaves", takeover);
  await check("topics, settings, partitions, offsets and groups are administered", administer);
  console.log(`${counts.passed} passed, ${counts.failed} failed`);
  process.exit(counts.failed ? 1 : 0);
}

main();
