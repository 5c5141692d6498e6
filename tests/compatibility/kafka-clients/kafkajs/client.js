// kafkajs as a program. Records are lines: KEY<tab>VALUE.
//   node client.js produce SERVERS TOPIC         writes what comes on standard input, with gzip; ends with 0 when all of it is acknowledged
//   node client.js consume SERVERS TOPIC GROUP   prints PARTITION<tab>OFFSET<tab>KEY<tab>VALUE until SIGTERM
// produce-defaults and consume-defaults do the same with the default settings of kafkajs.
'use strict';

const readline = require('node:readline');
const { CompressionTypes, Kafka, logLevel, Partitioners } = require('kafkajs');

const linesPerRequest = 200;
const [command, servers, topic, group] = process.argv.slice(2);
const hasDefaults = (command || '').endsWith('-defaults');
const unlessDefaults = settings => (hasDefaults ? {} : settings);
const kafka = new Kafka({
  brokers: (servers || '').split(','),
  logLevel: logLevel.WARN,
  ...unlessDefaults({ clientId: 'kafkajs', retry: { retries: 20, maxRetryTime: 3000 } }),
});

function messageOf(line) {
  const tab = line.indexOf('\t');
  return { key: line.slice(0, tab), value: line.slice(tab + 1) };
}

async function produceWithDefaults() {
  const messages = [];
  for await (const line of readline.createInterface({ input: process.stdin })) {
    messages.push(messageOf(line));
  }
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages });
  await producer.disconnect();
}

// Each send holds one partition. When a send covers several leaders and one of them dies, kafkajs 2.2.4 may leave out a partition that has
// moved to a leader which had already answered, and still report success: https://github.com/tulios/kafkajs/issues/1303.
async function produce() {
  const partitionMetadata = await partitionsOf(topic);
  const partitionFor = Partitioners.DefaultPartitioner();
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1, createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  const waiting = new Map(partitionMetadata.map(({ partitionId }) => [partitionId, []]));
  const send = async partition => {
    const messages = waiting.get(partition);
    waiting.set(partition, []);
    if (messages.length > 0) {
      await producer.send({ topic, acks: -1, compression: CompressionTypes.GZIP, messages });
    }
  };
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const message = messageOf(line);
    message.partition = partitionFor({ topic, partitionMetadata, message });
    waiting.get(message.partition).push(message);
    if (waiting.get(message.partition).length === linesPerRequest) {
      await send(message.partition);
    }
  }
  for (const partition of waiting.keys()) {
    await send(partition);
  }
  await producer.disconnect();
}

async function partitionsOf(name) {
  const admin = kafka.admin();
  await admin.connect();
  const { topics } = await admin.fetchTopicMetadata({ topics: [name] });
  await admin.disconnect();
  return topics[0].partitions;
}

async function consume() {
  const consumer = kafka.consumer({ groupId: group, ...unlessDefaults({ sessionTimeout: 6000, heartbeatInterval: 1000 }) });
  process.once('SIGTERM', async () => {
    await consumer.disconnect();
    process.exit(0);
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    ...unlessDefaults({ autoCommitInterval: 500 }),
    eachMessage: async ({ partition, message }) => {
      process.stdout.write(`${partition}\t${message.offset}\t${message.key}\t${message.value}\n`);
    },
  });
}

const commands = { produce, consume, 'produce-defaults': produceWithDefaults, 'consume-defaults': consume };
if (!(command in commands) || topic === undefined || (command.startsWith('consume') && group === undefined)) {
  console.error('usage: client.js produce SERVERS TOPIC | consume SERVERS TOPIC GROUP');
  process.exit(2);
}
commands[command]().catch(error => {
  console.error(error);
  process.exit(1);
});
