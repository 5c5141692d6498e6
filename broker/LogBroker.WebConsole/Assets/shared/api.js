// The calls of the console, and its addresses.

export class ApiError extends Error {
    constructor(message, code) {
        super(message);
        this.code = code;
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

const lost = () => new ApiError('The broker does not respond. It may have stopped, or the network is down.', 'UNREACHABLE');

async function send(call, parameters, { body, signal } = {}) {
    const [method, name] = call.split(' ');
    const request = { method, signal, ...(body && { body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } }) };
    const response = await fetch(callAddress(name, parameters), request).catch(error => {
        throw signal?.aborted ? error : lost();
    });
    if (response.ok) return response;
    const text = await response.text();
    const told = response.headers.get('Content-Type') === 'application/json' ? JSON.parse(text)
        : { error: text.trim().slice(0, 300) || `The broker responded with HTTP status ${response.status}.` };
    if (response.status === 401 && name !== 'session') dispatchEvent(new CustomEvent('signedout', { detail: told.error }));
    throw new ApiError(told.error, told.code);
}

/** ask('GET topic', { topic }, { signal }) */
export const ask = async (...call) => (await send(...call)).json();

/** Yields the lines of a stream, as many at a time as have come. */
export async function* stream(call, parameters, options) {
    const reader = (await send(call, parameters, options)).body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = ''; ;) {
        const { value, done } = await reader.read().catch(error => {
            throw options.signal.aborted ? error : lost();
        });
        if (done) return;
        const texts = (rest + value).split('\n');
        rest = texts.pop();
        const lines = texts.map(text => JSON.parse(text));
        yield lines.filter(line => !line.error);
        const failure = lines.find(line => line.error);
        if (failure) throw new ApiError(failure.error, failure.code);
    }
}

/** Waits for a time, and then until somebody can see the page. */
export async function pause(milliseconds) {
    await new Promise(resolve => setTimeout(resolve, milliseconds));
    while (document.hidden) await new Promise(resolve => document.addEventListener('visibilitychange', resolve, { once: true }));
}
