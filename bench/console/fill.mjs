// Adds 500 topics of 5 partitions and 1,000 groups through the console's own calls: fill.mjs SITE. One group reads the topic "wide".
const [site] = process.argv.slice(2);

async function call(method, name, parameters, body) {
    const response = await fetch(`${site}/console/api/${name}?${new URLSearchParams(parameters)}`,
        { method, body: body && JSON.stringify(body), headers: { 'Content-Type': 'application/json' } });
    if (!response.ok) throw new Error(`${method} ${name}: ${await response.text()}`);
    return response.json();
}

async function addGroup(group, topic) {
    const { changes } = await call('GET', 'reset', { group, topic, to: 'start' });
    await call('POST', 'reset', { group }, changes);
}

async function addTopics(numbers) {
    for (const number of numbers) {
        const topic = `topic-${number}`;
        await call('POST', 'topic', { topic }, { partitions: 5 });
        await call('POST', 'record', { topic }, { key: null, value: 'eA==', partition: 0, headers: [] });
        await addGroup(`group-${number}-a`, topic);
        await (number === 0 ? addGroup('wide-group', 'wide') : addGroup(`group-${number}-b`, topic));
    }
}

// The callers share one iterator.
const numbers = Array(500).keys();
Promise.all(Array.from({ length: 8 }, () => addTopics(numbers)));
