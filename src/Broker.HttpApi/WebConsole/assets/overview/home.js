import { h } from "../core/dom.js";
import { groupList } from "../groups/list.js";
import { queueList } from "../groups/queue-list.js";
import { createTopicButton, topicList } from "../topics/list.js";
import { empty } from "../ui/states.js";
import { heading, muted } from "../ui/widgets.js";

const NO_ACCESS = "Create one if you may, or ask an administrator for access.";

/**
 * The overview for a user who may not describe the cluster.
 * @param {AbortSignal} lifetime @param {string} principal
 */
export function homePage(lifetime, principal) {
    const topics = topicList(lifetime, empty("No topics that you can access", NO_ACCESS), "topics");
    const groups = groupList(lifetime, muted("No consumer groups that you can access."), "groups");
    const queues = queueList(lifetime, muted("No queues that you can access."), "queues");
    return () => [
        heading("Overview", createTopicButton()),
        muted(`What ${principal} can access. Health and brokers need the Describe permission on the cluster.`),
        h("h2", {}, "Your topics"),
        h("div.stack", {}, topics.view()),
        h("h2", {}, "Your consumer groups"),
        h("div.stack", {}, groups.view()),
        h("h2", {}, "Your queues"),
        h("div.stack", {}, queues.view()),
    ];
}
