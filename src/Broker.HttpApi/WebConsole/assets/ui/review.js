/** @import { Preview } from "./confirm.js" */
import { send } from "../core/api.js";

/**
 * @typedef {{ action: string, kind: string, name?: string, host?: string, configs?: Record<string, ?string>,
 *     queueChange?: object, acl?: object, exchangeDefinition?: object, queueDefinition?: object,
 *     bindingDefinition?: object, policyDefinition?: object }} ProposedChange
 * @typedef {{ discards: { description: string }[], warnings: string[], refusal: ?string, inUse: ?string,
 *     owner: ?string }} Review
 */

/**
 * The broker's dry run of changes that have none on their own route.
 * @param {AbortSignal} signal @param {ProposedChange[]} changes @returns {Promise<Preview>}
 */
export async function review(signal, ...changes) {
    /** @type {{ reviews: Review[] }} */
    const { reviews } = await send("POST", "/dry-run", { changes }, signal);
    const warnings = reviews.flatMap(({ warnings, inUse, owner }) =>
        [...warnings, ...inUse ? [inUse] : [], ...owner ? [`it belongs to ${owner}`] : []]);
    return {
        discards: reviews.flatMap(each => each.discards).map(each => each.description),
        warnings: [...new Set(warnings)],
        refusal: reviews.find(each => each.refusal)?.refusal,
    };
}
