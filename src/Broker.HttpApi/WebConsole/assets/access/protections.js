import { path, send, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, plural } from "../core/format.js";
import { confirmChange } from "../ui/confirm.js";
import { input, select } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { button, muted, toast } from "../ui/widgets.js";

/** @typedef {{ name: string, prefixed: boolean, topics: number }} Protection */

/** @param {string} name @param {boolean} prefixed */
const routeOf = (name, prefixed) => withQuery(path`/protections/${name}`, { prefixed });

/** @param {() => Promise<void>} refresh */
const add = refresh => confirmChange({
    title: "Add protection",
    fields: () => [
        h("div.pair", {},
            input("Topic or queue", "name", { required: true }),
            select("Match", "match", { name: "Exact name", prefix: "Prefix" })),
        muted("The brokers then refuse every deletion, purge and setting that would discard its data."),
    ],
    action: "Add",
    submit: async ({ name, match }) => {
        toast(`Protected ${plural((await send("PUT", routeOf(name, match === "prefix"))).topics, "topic")}`);
        await refresh();
    },
});

/** @param {() => Promise<void>} refresh @param {Protection} protection */
const lift = (refresh, { name, prefixed }) => confirmChange({
    title: `Lift the protection of ${name}`,
    fields: () => h("p", {}, "Its data can then be deleted again."),
    action: "Lift",
    typedName: name,
    submit: () => send("DELETE", routeOf(name, prefixed)).then(refresh),
});

const SORTS = { Name: "name", Match: "prefixed", Topics: "topics" };

/** @param {AbortSignal} lifetime */
export function protectionList(lifetime) {
    /** @type {PagedList<Protection>} */
    const list = new PagedList(lifetime, "/protections", {}, { sorts: SORTS });
    const refresh = () => list.poll.refresh();
    return () => [
        h("div.toolbar", {},
            list.search("Search protections"),
            button("Add protection", () => add(refresh), { class: "primary" })),
        list.view(all => list.table(all, each => routeOf(each.name, each.prefixed), [
            ["Name", each => each.name],
            ["Match", each => each.prefixed ? "Prefix" : "Exact name"],
            ["Topics", each => count(each.topics), "number"],
            ["Actions", each =>
                button("Lift", () => lift(refresh, each), { class: "danger", "aria-label": `Lift ${each.name}` }),
            "number"],
        ]), empty("No protections", "A protected topic or queue cannot be deleted or purged by mistake.")),
    ];
}
