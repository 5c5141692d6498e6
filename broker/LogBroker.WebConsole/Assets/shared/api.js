// The calls of the console, and its addresses.

export class ApiError extends Error {
    constructor(message, code) {
        super(message);
        this.code = code;
    }

    /** True if the node, or the cluster behind it, gave no response. A change may then have happened, or may still happen. */
    get isUnanswered() {
        return this.code === 'UNREACHABLE' || this.code === 'TIMEOUT';
    }
}

/** A path with the parameters that have a value. */
export function withQuery(path, parameters = {}) {
    const pairs = Object.entries(parameters).filter(([, value]) => value != null && value !== '' && value !== false);
    const query = new URLSearchParams(pairs).toString();
    return query ? `${path}?${query}` : path;
}

export const topicAddress = (topic, tab = 'records', parameters = {}) =>
    withQuery(`/console/topics/${encodeURIComponent(topic)}/${tab}`, parameters);

/** A group's id may be anything, such as "..", so it is no part of the path. */
export const groupAddress = id => withQuery('/console/group', { id });

export const callAddress = (name, parameters) => withQuery('/console/api/' + name, parameters);

/** Shows another view. */
export function go(address) {
    if (address !== location.pathname + location.search) history.pushState(null, '', address);
    dispatchEvent(new Event('route'));
}

/** Keeps a change within a view in its address. */
export function remember(parameters) {
    history.replaceState(null, '', withQuery(location.pathname, parameters));
}

/** The node gives up on a request after 30 s, and its own message says more. */
const requestLimitMs = 35000;

/** The node sends an empty line in every stream each 2 s. */
const silenceLimitMs = 10000;

/** A proxy responds with these when the node does not. */
const gatewayStatuses = [502, 504];

/** Limits each wait of one request. A wait that is over its limit aborts the request, which frees its connection. */
function timeLimit(limitMs, callerSignal) {
    const expiry = new AbortController();
    async function wait(promise) {
        const timer = setTimeout(() => expiry.abort(), limitMs);
        try {
            return await promise;
        } catch (error) {
            if (callerSignal?.aborted) throw error;
            throw new ApiError(expiry.signal.aborted
                ? `The broker has not responded for ${limitMs / 1000} s. It may be frozen, or the network is down.`
                : 'The broker does not respond. It may have stopped, or the network is down.', 'UNREACHABLE');
        } finally {
            clearTimeout(timer);
        }
    }
    return { signal: callerSignal ? AbortSignal.any([callerSignal, expiry.signal]) : expiry.signal, wait };
}

async function send(call, parameters, body, { signal, wait }) {
    const [method, name] = call.split(' ');
    const request = { method, signal, ...(body && { body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } }) };
    const response = await wait(fetch(callAddress(name, parameters), request));
    if (response.ok) return response;
    if (gatewayStatuses.includes(response.status)) {
        throw new ApiError(`The broker does not respond to the proxy (HTTP status ${response.status}).`, 'UNREACHABLE');
    }
    const text = await wait(response.text());
    const told = response.headers.get('Content-Type') === 'application/json' ? JSON.parse(text)
        : { error: text.trim().slice(0, 300) || `The broker responded with HTTP status ${response.status}.` };
    if (response.status === 401 && name !== 'session') dispatchEvent(new CustomEvent('signedout', { detail: told.error }));
    throw new ApiError(told.error, told.code);
}

/**
 * ask('GET topic', { topic }, { signal })
 * @param {string} call
 * @param {object} [parameters]
 * @param {{ body?: unknown, signal?: AbortSignal }} [options]
 * @returns {Promise<any>}
 */
export async function ask(call, parameters, { body, signal } = {}) {
    const limit = timeLimit(requestLimitMs, signal);
    const response = await send(call, parameters, body, limit);
    return JSON.parse(await limit.wait(response.text()));
}

/** Yields the lines of a stream, as many at a time as have come. */
export async function* stream(call, parameters, { body, signal }) {
    const limit = timeLimit(silenceLimitMs, signal);
    const reader = (await send(call, parameters, body, limit)).body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = ''; ;) {
        const { value, done } = await limit.wait(reader.read());
        if (done) return;
        const texts = (rest + value).split('\n');
        rest = texts.pop();
        const lines = texts.filter(Boolean).map(text => JSON.parse(text));
        const results = lines.filter(line => !line.error);
        if (results.length) yield results;
        const failure = lines.find(line => line.error);
        if (failure) throw new ApiError(failure.error, failure.code);
    }
}

/** Waits for a time, and then until somebody can see the page. */
export async function pause(milliseconds) {
    await new Promise(resolve => setTimeout(resolve, milliseconds));
    while (document.hidden) await new Promise(resolve => document.addEventListener('visibilitychange', resolve, { once: true }));
}
