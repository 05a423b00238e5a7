/** @import { Content } from "../core/dom.js" */
import { accessPage } from "../access/access.js";
import { balancerPage } from "../balancer/balancer.js";
import { brokerPage } from "../brokers/broker.js";
import { brokerListPage } from "../brokers/list.js";
import { connectionsPage } from "../connections/list.js";
import { h, redraw } from "../core/dom.js";
import { currentVisit, hashPath } from "../core/query.js";
import { exchangesPage } from "../exchanges/exchanges.js";
import { groupPage } from "../groups/group.js";
import { groupListPage } from "../groups/list.js";
import { queueListPage } from "../groups/queue-list.js";
import { queuePage } from "../groups/queue.js";
import { homePage } from "../overview/home.js";
import { overviewPage } from "../overview/overview.js";
import { raftGroupPage } from "../raft/group.js";
import { raftPage } from "../raft/list.js";
import { subjectListPage } from "../schemas/list.js";
import { schemaPage } from "../schemas/schema.js";
import { subjectPage } from "../schemas/subject.js";
import { setupPage } from "../setup/setup.js";
import { topicListPage } from "../topics/list.js";
import { topicPage } from "../topics/topic.js";
import { tracePage } from "../trace/trace.js";
import { empty } from "../ui/states.js";
import { link } from "../ui/widgets.js";
import { clusterOperations, session } from "./session.js";

/** @type {{ visit: number, lifetime: AbortController, view: () => Content } | undefined} */
let current;

/** The decoded path after "#/". */
export function segments() {
    try {
        return hashPath().slice(2).split("/").map(decodeURIComponent);
    } catch {
        return [location.hash];
    }
}

/**
 * A page starts loading when it is opened, stops when its lifetime ends, and returns its view.
 * @param {AbortSignal} lifetime @param {string[]} path @returns {() => Content}
 */
function open(lifetime, [section, name, part]) {
    switch (section) {
        case "": return clusterOperations().includes("Describe")
            ? overviewPage(lifetime)
            : homePage(lifetime, session.data?.principal ?? "");
        case "topics": return name ? topicPage(lifetime, name, part) : topicListPage(lifetime);
        case "groups": return name ? groupPage(lifetime, name, part) : groupListPage(lifetime);
        case "queues": return name ? queuePage(lifetime, name, part) : queueListPage(lifetime);
        case "trace": return tracePage(lifetime);
        case "exchanges": return exchangesPage(lifetime, name, part);
        case "schemas": return name ? subjectPage(lifetime, name, part) : subjectListPage(lifetime);
        case "schema": return name ? schemaPage(lifetime, name) : subjectListPage(lifetime);
        case "brokers": return name ? brokerPage(lifetime, name, part) : brokerListPage(lifetime);
        case "connections": return connectionsPage(lifetime);
        case "setup": return setupPage(lifetime, name);
        case "balancer": return balancerPage(lifetime);
        case "access": return accessPage(lifetime, name, part);
        case "raft": return name ? raftGroupPage(lifetime, name, part) : raftPage(lifetime);
        default: return () => empty("Page not found", link("/", "Go to the overview"));
    }
}

export function currentPage() {
    if (current?.visit !== currentVisit()) {
        current?.lifetime.abort();
        const lifetime = new AbortController();
        current = { visit: currentVisit(), lifetime, view: open(lifetime.signal, segments()) };
        document.title = [...segments().slice(0, 2).reverse(), "Broker"].filter(Boolean).join(" · ");
    }
    return h("div.stack", { key: current.visit }, current.view());
}

addEventListener("hashchange", () => {
    document.querySelector("dialog")?.close();
    document.querySelector("main")?.focus({ preventScroll: true });
    scrollTo(0, 0);
    redraw();
});
