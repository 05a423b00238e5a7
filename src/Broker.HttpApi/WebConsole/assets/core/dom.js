// Views describe elements, and render() updates the document in place, so a refresh keeps focus, selection and input.
// Strings only ever become text nodes or attribute values.

/** @typedef {Record<string, any>} Props Attributes, on* handlers, a style object, and a key for list items. */
/** @typedef {{ tag: string, props: Props, children: Child[] }} View */
/** @typedef {View | string | number | false | null | undefined} Child */
/** @typedef {Child | Child[]} Content */

const SVG = "http://www.w3.org/2000/svg";

/** @type {WeakMap<Node, { id: string, props: Props }>} */
const rendered = new WeakMap();

/**
 * @param {string} selector A tag with optional classes, such as "span.badge.good".
 * @param {Props} props
 * @param {Content[]} children
 * @returns {View}
 */
export function h(selector, props = {}, ...children) {
    const [tag, ...classes] = selector.split(".");
    const names = [...classes, props.class].filter(Boolean).join(" ");
    return { tag, props: { ...props, class: names || null }, children: children.flat() };
}

/** @param {Element} parent @param {Content} content */
function render(parent, content) {
    const unused = new Set(parent.childNodes);
    const existing = new Map([...unused].map(node => [rendered.get(node)?.id, node]));
    const nodes = [content].flat().flatMap((child, index) => {
        if (child == null || child === false) return [];
        const id = typeof child === "object" ? `${child.tag} ${child.props.key ?? `#${index}`}` : `#${index}`;
        const node = existing.get(id) ?? create(parent, child);
        existing.delete(id);
        unused.delete(node);
        update(node, child);
        rendered.set(node, { id, props: typeof child === "object" ? child.props : {} });
        return [node];
    });

    // Moving a node drops its focus, so nodes that are already in order are left alone.
    for (const node of unused) node.remove();
    let next = parent.firstChild;
    for (const node of nodes) {
        if (node === next) next = next.nextSibling;
        else parent.insertBefore(node, next);
    }
}

/** @param {Element} parent @param {View | string | number} child @returns {ChildNode} */
function create(parent, child) {
    if (typeof child !== "object") return document.createTextNode("");
    return child.tag === "svg" || parent.namespaceURI === SVG
        ? document.createElementNS(SVG, child.tag)
        : document.createElement(child.tag);
}

/** @param {ChildNode} node @param {View | string | number} child */
function update(node, child) {
    if (typeof child !== "object") {
        if (node.nodeValue !== String(child)) node.nodeValue = String(child);
        return;
    }

    const element = /** @type {HTMLElement} */ (node);
    const previous = rendered.get(node)?.props ?? {};
    for (const name of Object.keys({ ...previous, ...child.props })) {
        const value = child.props[name];
        if (name === "key" || value === previous[name]) continue;
        if (name.startsWith("on")) Reflect.set(element, name, value ?? null);
        else if (name === "style") setStyle(element, value ?? {});
        else if (value == null || value === false) element.removeAttribute(name);
        else element.setAttribute(name, value === true ? "" : value);
    }
    render(element, child.children);
}

/** The content security policy forbids style attributes. @param {HTMLElement} element @param {Props} style */
function setStyle(element, style) {
    for (const name of [...element.style].filter(each => !(each in style))) element.style.removeProperty(name);
    for (const [name, value] of Object.entries(style)) element.style.setProperty(name, value);
}

/** @type {Map<Element, () => Content>} */
const roots = new Map();
let isScheduled = false;

/** Shows a view until the returned function is called. @param {Element} root @param {() => Content} view */
export function mount(root, view) {
    roots.set(root, view);
    render(document.body.appendChild(root), view());
    return () => {
        roots.delete(root);
        root.remove();
    };
}

/** Renders the application once the running code has finished changing state. */
export function redraw() {
    if (isScheduled) return;
    isScheduled = true;
    queueMicrotask(() => {
        isScheduled = false;
        for (const [root, view] of roots) render(root, view());
    });
}
