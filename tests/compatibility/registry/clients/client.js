// The JavaScript clients of a schema registry as a program. LIBRARY is confluent or kafkajs. run.sh describes the rounds and the output.
//   node client.js LIBRARY write REGISTRY_URLS KAFKA_SERVERS TOPIC...   until the file `stop` exists
//   node client.js LIBRARY read REGISTRY_URLS KAFKA_SERVERS TOPIC...    up to the end of each topic
'use strict';

const fs = require('node:fs');
const { Kafka, logLevel, Partitioners } = require('kafkajs');

const [library, command, urls, servers, ...topics] = process.argv.slice(2);
const kafka = new Kafka({ brokers: servers.split(','), logLevel: logLevel.ERROR, retry: { retries: 30, maxRetryTime: 1000 } });
const registry = require(`./${library}.js`)(urls.split(','));
const formatOf = topic => topic.split('-').pop();
const pause = () => new Promise(resolve => setTimeout(resolve, 100));
const print = (topic, bytes, order) => console.log(`${topic} ${bytes.readInt32BE(1)} ${order.id} ${order.city}`);

async function requireRefusal(topic, round) {
  try {
    await registry.encode(topic, formatOf(topic), { round, isBreaking: true }, {});
  } catch (error) {
    if (error.status === 409) {
      return;
    }
    throw error;
  }
  throw new Error(`${topic}: an incompatible schema was accepted`);
}

async function write() {
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  for (let round = 1; !fs.existsSync('stop'); round++) {
    for (const topic of topics) {
      const order = { id: round, city: 'Köln' };
      const value = await registry.encode(topic, formatOf(topic), { round, isBreaking: false }, order);
      await requireRefusal(topic, round);
      await producer.send({ topic, messages: [{ value }] });
      print(topic, value, order);
    }
    await pause();
  }
  await producer.disconnect();
}

// A node that has started again takes its leaderships back. kafkajs does not retry this request then, and a new client has new metadata.
async function lastOffsetOf(topic) {
  for (;;) {
    const admin = kafka.admin();
    await admin.connect();
    try {
      return Number((await admin.fetchTopicOffsets(topic))[0].high) - 1;
    } catch (error) {
      if (!error.retriable) {
        throw error;
      }
    } finally {
      await admin.disconnect();
    }
    await pause();
  }
}

async function read() {
  const lastOffsets = new Map();
  for (const topic of topics) {
    lastOffsets.set(topic, await lastOffsetOf(topic));
  }

  const consumer = kafka.consumer({ groupId: library, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topics, fromBeginning: true });
  await new Promise((resolve, reject) => consumer.run({
    eachMessage: async ({ topic, message }) => {
      await registry.decode(topic, formatOf(topic), message.value).then(order => print(topic, message.value, order), reject);
      if (Number(message.offset) === lastOffsets.get(topic) && lastOffsets.delete(topic) && lastOffsets.size === 0) {
        resolve();
      }
    },
  }).catch(reject));
  await consumer.disconnect();
}

({ write, read })[command]().catch(error => {
  console.error(error);
  process.exit(1);
});
