// node copy.js SERVERS FROM TO copies a topic in transactions, until SIGTERM.
// kafkajs cannot take a new epoch after it has given up a batch (KIP-360), so after any error this starts again with a new producer.
'use strict';

const { Kafka, logLevel, Partitioners } = require('kafkajs');

const recordsPerTransaction = 50;
const [servers, from, to] = process.argv.slice(2);
const kafka = new Kafka({ brokers: servers.split(','), logLevel: logLevel.WARN });

async function copyBatch(producer, { topic, partition, messages }) {
  for (let first = 0; first < messages.length; first += recordsPerTransaction) {
    const some = messages.slice(first, first + recordsPerTransaction);
    const transaction = await producer.transaction();
    await transaction.send({ topic: to, messages: some.map(({ key, value }) => ({ key, value, partition })) });
    const offset = `${Number(some.at(-1).offset) + 1}`;
    await transaction.sendOffsets({ consumerGroupId: to, topics: [{ topic, partitions: [{ partition, offset }] }] });
    await transaction.commit();
  }
}

async function copyUntilError() {
  const producer = kafka.producer({ transactionalId: to, maxInFlightRequests: 1, createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({
    groupId: to, sessionTimeout: 6000, heartbeatInterval: 1000, maxWaitTimeInMs: 500, retry: { restartOnFailure: async () => false },
  });
  try {
    await producer.connect();
    // The first transaction fences the previous producer. Only then are the group's offsets final.
    const fence = await producer.transaction();
    await fence.sendOffsets({ consumerGroupId: to, topics: [] });
    await fence.abort();
    await consumer.connect();
    await consumer.subscribe({ topic: from, fromBeginning: true });
    await new Promise((_, fail) => {
      let error;
      let joins = 0;
      consumer.on(consumer.events.CRASH, ({ payload }) => fail(payload.error));
      consumer.on(consumer.events.GROUP_JOIN, () => ++joins > 1 && fail(error = new Error('the group has rebalanced')));
      const eachBatch = async ({ batch }) => error ?? copyBatch(producer, batch).catch(cause => fail(error = cause));
      consumer.run({ autoCommit: false, eachBatch }).catch(fail);
    });
  } catch (error) {
    console.error(`starting again: ${error.message}`);
  }
  await Promise.allSettled([consumer.disconnect(), producer.disconnect()]);
}

process.once('SIGTERM', () => process.exit(0));
(async () => {
  for (;;) {
    await copyUntilError();
  }
})();
