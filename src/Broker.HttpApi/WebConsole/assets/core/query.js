// A page keeps its filters and sorting in a query after the path: #/queues?search=billing&sort=ready.

/** @import { Query } from "./api.js" */
import { redraw } from "./dom.js";
import { dateTime } from "./format.js";

/** @type {string | undefined} */
let known;
let visits = 0;

/** Changes with every navigation, but not when the page writes its own query. */
export function currentVisit() {
    if (location.hash !== known) {
        known = location.hash;
        visits++;
    }
    return visits;
}

/** The hash without its query. */
export const hashPath = () => location.hash.split("?", 1)[0];

const parameters = () => new URLSearchParams(location.hash.slice(hashPath().length));

/** Null if the URL does not have it. @param {string} name */
export const readQuery = name => parameters().get(name);

/**
 * Changes the current history entry, so the page stays open, and Back leads to the previous page.
 * @param {Query} changes Null or undefined removes a parameter.
 */
export function writeQuery(changes) {
    const query = parameters();
    for (const [name, value] of Object.entries(changes)) {
        if (value == null) query.delete(name);
        else query.set(name, `${value}`);
    }
    currentVisit();
    history.replaceState(null, "", (hashPath() || "#/") + (query.size ? `?${query}` : ""));
    known = location.hash;
    redraw();
}

/**
 * The values of a form that the URL has. Its times are in UTC, so that a link means the same in every time zone.
 * @param {Record<string, string>} defaults By the name of each field. @param {string[]} times The local times.
 */
export const readForm = (defaults, times) => Object.fromEntries(Object.entries(defaults).map(([name, initial]) => {
    const value = readQuery(name) ?? initial;
    if (!times.includes(name)) return [name, value];
    return [name, Date.parse(value) >= 0 ? dateTime(Date.parse(value)).slice(0, -4).replace(" ", "T") : ""];
}));

/**
 * The inverse of readForm. Defaults are left out.
 * @param {Record<string, string>} defaults @param {string[]} times @param {Record<string, string>} values
 */
export const writeForm = (defaults, times, values) => writeQuery(Object.fromEntries(Object.keys(defaults).map(name => {
    const value = values[name] && values[name] !== defaults[name] ? values[name] : null;
    return [name, value && times.includes(name) ? new Date(value).toISOString() : value];
})));

/**
 * A parameter of one of several lists on a page.
 * @param {string} list Empty for the page's main list. @param {string} name
 */
export const parameterOf = (list, name) => list ? `${list}.${name}` : name;
