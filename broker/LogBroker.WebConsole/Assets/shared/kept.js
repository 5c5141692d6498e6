// Lets an element with a state of its own, such as a list or a chart, be part of a view that `update` redraws.

/** Holds its content only while it is in the document, so that building a new version of a view does not move the content. */
class KeptPart extends HTMLElement {
    connectedCallback() {
        const { content } = /** @type {{ content?: Element }} */ (this);
        if (content && content.parentNode !== this) this.replaceChildren(content);
    }
}

customElements.define('kept-part', KeptPart);

/**
 * Stands for an element in one version of a view. `update` leaves the element alone, so it keeps its focus, its input and its canvas.
 * @param {Element} content
 * @returns {HTMLElement}
 */
export const kept = content => Object.assign(document.createElement('kept-part'), { content });
