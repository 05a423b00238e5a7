import { path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { clusterOperations } from "../shell/session.js";
import { confirmChange, confirmDeletion } from "../ui/confirm.js";
import { input } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { badge, button, link, needs, toast } from "../ui/widgets.js";
import { dependencyNotices, pollDependencies } from "./dependencies.js";

const PASSWORD = { type: "password", required: true, autocomplete: "new-password" };

/** @param {() => Promise<void>} refresh @param {string} [user] By default, a new user. */
const setPassword = (refresh, user) => confirmChange({
    title: user ? `Change the password of ${user}` : "Create user",
    fields: () => [
        !user && h("p", {}, "If the user exists, its password is replaced. ACLs decide what a user may do."),
        !user && input("Name", "name", { required: true }),
        input("Password", "password", PASSWORD),
        input("Repeat the password", "repeated", PASSWORD),
    ],
    action: "Save",
    submit: async ({ name, password, repeated }) => {
        if (password !== repeated) throw new Error("The passwords differ.");
        await send("PUT", path`/users/${user ?? name}`, { password });
        toast(`Saved ${user ?? name}`);
        await refresh();
    },
});

/** @param {() => Promise<void>} refresh @param {string} user */
const deleteUser = (refresh, user) => confirmDeletion("user", user,
    "Its password stops working. Its ACLs and quotas stay, and apply to a later user of this name.",
    { submit: () => send("DELETE", path`/users/${user}`).then(refresh) });

/** @param {AbortSignal} lifetime */
export function userList(lifetime) {
    /** @type {PagedList<{ name: string, mechanisms: string[] }>} */
    const list = new PagedList(lifetime, "/users", {}, { sorts: { Name: "name", Mechanisms: "mechanisms" } });
    const refresh = () => list.poll.refresh();
    /** @type {ReturnType<typeof pollDependencies> | undefined} */
    let dependencies;
    const deleted = new Set();
    /** @param {string} name */
    const onDeleted = name => {
        deleted.add(`User:${name}`);
        dependencies ??= pollDependencies(lifetime);
        return refresh();
    };
    return () => {
        const permission = needs(clusterOperations(), "Alter");
        return [
            h("div.toolbar", {},
                list.search("Search users"),
                button("Create user", () => setPassword(refresh), { class: "primary", ...permission })),
            list.view(users => list.table(users, user => user.name, [
                ["Name", user => user.name, "mono"],
                ["Mechanisms", user => h("div.row", {}, user.mechanisms.map(each => badge(each)))],
                ["Permissions", ({ name }) => link(path`/access/acls/${`User:${name}`}`, "Show ACLs")],
                ["Actions", ({ name }) => [
                    button("Change password", () => setPassword(refresh, name),
                        { ...permission, "aria-label": `Change the password of ${name}` }),
                    button("Delete", () => deleteUser(() => onDeleted(name), name),
                        { class: "danger", ...permission, "aria-label": `Delete ${name}` }),
                ], "number"],
            ]), empty("No stored users", "The bootstrap user, and users of tokens or certificates, are not listed.")),
            ...(dependencies ? dependencyNotices(dependencies, each => deleted.has(each.principal)) : []),
        ];
    };
}
