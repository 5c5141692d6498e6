// Builds elements. Strings only ever become text nodes or attribute values, so no data can turn into markup.

/** Characters that would hide or reorder others are shown by their numbers. Every text node goes through this. */
export const visible = text => text.replace(/[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/g,
    found => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** h('a.quiet', { href }, 'text'): the attributes may be left out; null and false children are skipped. */
export function h(selector, ...children) {
    const [tag, ...classes] = selector.split('.');
    const element = document.createElement(tag);
    if (classes.length) element.className = classes.join(' ');
    const attributes = children[0]?.constructor === Object ? children.shift() : {};
    fill(element, children);
    for (const [name, value] of Object.entries(attributes)) {
        if (value == null || value === false) continue;
        if (name.startsWith('on') || name === 'value') element[name] = value;
        else if (name === 'title' || name === 'data-title') element.setAttribute(name, visible(`${value}`));
        else element.setAttribute(name, value === true ? '' : value);
    }
    return element;
}

/** Replaces what an element holds. */
export function fill(element, ...children) {
    const shown = children.flat(Infinity).filter(child => child != null && child !== false);
    element.replaceChildren(...shown.map(child => (typeof child === 'string' ? visible(child) : child)));
    return element;
}

/** As fill, but keeps the nodes that can stay: a refresh takes neither the focus nor a selection away. */
export function update(element, ...children) {
    patchChildren(element, h('div', children));
}

function patchChildren(old, next) {
    const wanted = [...next.childNodes];
    while (old.childNodes.length > wanted.length) old.lastChild.remove();
    wanted.forEach((node, i) => (old.childNodes[i] ? patch(old.childNodes[i], node) : old.append(node)));
}

function patch(old, next) {
    if (old.nodeName !== next.nodeName) return old.replaceWith(next);
    if (old.localName === 'kept-part') return old.content === next.content || old.replaceWith(next);
    if (old.nodeType === Node.TEXT_NODE) {
        if (old.data !== next.data) old.data = next.data;
        return;
    }
    for (const { name } of [...old.attributes]) if (!next.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of next.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    old.onclick = next.onclick;
    patchChildren(old, next);
}

const paths = {
    cluster: 'M3 3.5h14v5H3zM3 11.5h14v5H3zM6 6h.01M6 14h.01',
    topics: 'M3.5 5h13M3.5 10h13M3.5 15h8',
    groups: 'M7.5 9a2.7 2.7 0 1 0 0-5.4 2.7 2.7 0 0 0 0 5.4M2.5 16.5a5 5 0 0 1 10 0M13 4a2.6 2.6 0 0 1 0 5M15 12a5 5 0 0 1 2.5 4.5',
    queues: 'M3 11l2.2-7h9.6L17 11v5H3zM3 11h4l1 2h4l1-2h4',
    connections: 'M7 3v4M13 3v4M5 7h10v3a5 5 0 0 1-10 0zM10 15v2.5',
    schemas: 'M7.5 3.5C5 3.5 6.5 9 3.5 10c3 1 1.5 6.5 4 6.5M12.5 3.5c2.5 0 1 5.5 4 6.5-3 1-1.5 6.5-4 6.5',
    settings: 'M3 6h7M14 6h3M3 14h3M10 14h7M12 4v4M8 12v4',
    transactions: 'M4 7h12M13 4l3 3-3 3M16 13H4M7 10l-3 3 3 3',
    reassignments: 'M3 3.5h5v5H3zM12 11.5h5v5h-5zM5.5 11.5V14H9M11 6h3.5v2.5',
    access: 'M4.5 9h11v7.5h-11zM7 9V6.5a3 3 0 0 1 6 0V9M10 12v1.5',
    more: 'M3.5 5.5h13M3.5 10h13M3.5 14.5h13',
    clock: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14M10 6v4l2.5 1.5',
    keyboard: 'M2.5 5.5h15v9h-15zM6 8.5h.01M10 8.5h.01M14 8.5h.01M7 11.5h6',
    search: 'M9 14.5a5.5 5.5 0 1 0 0-11 5.5 5.5 0 0 0 0 11M13 13l4 4',
    plus: 'M10 4.5v11M4.5 10h11',
    close: 'M5.5 5.5l9 9M14.5 5.5l-9 9',
    download: 'M10 3.5v9M6 9l4 4 4-4M4 16.5h12',
    theme: 'M16.5 11.6A6.8 6.8 0 0 1 8.4 3.5a6.8 6.8 0 1 0 8.1 8.1z',
    leave: 'M8 4H4v12h4M8.5 10H17M14 7l3 3-3 3',
    good: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14M7 10.2l2 2 4-4.4',
    warn: 'M10 3.5l7.5 13h-15zM10 8.5v3.5M10 14.2v.01',
    bad: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14M10 6.5v4M10 13.3v.01',
    note: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14M10 9.5v4M10 6.7v.01',
};

export function icon(name) {
    const [svg, path] = ['svg', 'path'].map(tag => document.createElementNS('http://www.w3.org/2000/svg', tag));
    svg.setAttribute('viewBox', '0 0 20 20');
    svg.setAttribute('aria-hidden', 'true');
    path.setAttribute('d', paths[name]);
    svg.append(path);
    return svg;
}
