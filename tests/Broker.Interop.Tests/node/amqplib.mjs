// A work queue, a broadcast and a cancel notification with amqplib. Takes two URLs.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import amqp from "amqplib";

async function until(holds) {
    while (!holds()) await sleep(5);
}

const [first, second] = await Promise.all(process.argv.slice(2).map((url) => amqp.connect(url)));
const sender = await first.createConfirmChannel();
const worker = await second.createChannel();
await sender.assertExchange("amqplib", "fanout");
await sender.assertQueue("amqplib");
const { queue: own } = await worker.assertQueue("", { exclusive: true });
await worker.bindQueue("amqplib", "amqplib", "");
await worker.bindQueue(own, "amqplib", "");

const sent = Array.from({ length: 300 }, (_, i) => `${i}`);
for (const body of sent) sender.publish("amqplib", "", Buffer.from(body), { persistent: true });
await sender.waitForConfirms();

const copies = [];
const jobs = [];
let isCancelled = false;
await worker.prefetch(10);
await worker.consume(own, (message) => copies.push(`${message.content}`), { noAck: true });
await worker.consume("amqplib", (message) => {
    if (message === null) {
        isCancelled = true;
    } else if (`${message.content}` === "299" && !message.fields.redelivered) {
        worker.nack(message);
    } else {
        jobs.push(`${message.content}`);
        worker.ack(message);
    }
});
await until(() => copies.length >= sent.length && new Set(jobs).size >= sent.length);
assert.deepEqual(copies, sent);
assert.deepEqual(new Set(jobs), new Set(sent));

await sender.deleteQueue("amqplib");
await until(() => isCancelled);
sender.on("error", () => {});
await assert.rejects(sender.checkQueue(own), { code: 405 });
await first.close();
await second.close();
