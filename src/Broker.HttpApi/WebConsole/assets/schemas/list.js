/** @import { Subject } from "./subject.js" */
import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, button, heading, link } from "../ui/widgets.js";
import { registerSchema } from "./register.js";
import { typeName } from "./schema.js";

/** @param {AbortSignal} lifetime */
export function subjectListPage(lifetime) {
    /** @type {PagedList<Subject>} */
    const list = new PagedList(lifetime, "/subjects", {}, { sorts: { Subject: "name" }, toggles: ["deleted"] });
    return () => [
        heading("Schemas", button("Register schema", () => registerSchema(), { class: "primary" })),
        h("div.row", {}, list.search("Search subjects"), list.toggle("Deleted subjects", "deleted")),
        list.view(subjects => list.table(subjects, subject => subject.name, [
            ["Subject", ({ name, deleted }) => [link(path`/schemas/${name}`, name), " ", deleted && badge("Deleted")]],
            ["Format", subject => typeName(subject.type)],
            ["Compatibility", subject => subject.compatibility],
            numeric("Versions", subject => subject.versionCount),
            numeric("Latest version", subject => subject.latestVersion),
        ]), empty("No schemas yet", ["Register one here, or with ", h("code", {}, "broker schema register"), "."])),
    ];
}
