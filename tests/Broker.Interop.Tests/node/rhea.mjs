// AMQP 1.0 scenarios with rhea. Each input line names one, and gets a line with its error or null.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import rhea from "rhea";

async function connect(url) {
    const { hostname, port } = new URL(url);
    const connection = rhea.create_container().connect({ host: hostname, port: Number(port), reconnect: false });
    await once(connection, "connection_open");
    return connection;
}

async function close(...connections) {
    for (const connection of connections) {
        connection.close();
        await once(connection, "connection_close");
    }
}

async function until(holds) {
    while (!holds()) await sleep(5);
}

async function openSender(connection, address) {
    const sender = connection.open_sender(address);
    let accepted = 0;
    sender.on("accepted", () => accepted++);
    return async (messages) => {
        const goal = accepted + messages.length;
        for (const message of messages) {
            await until(() => sender.sendable());
            sender.send(message);
        }
        await until(() => accepted === goal);
    };
}

async function openReceiver(connection, options) {
    const receiver = connection.open_receiver(options);
    receiver.messages = [];
    receiver.on("message", ({ message }) => receiver.messages.push(message));
    await once(receiver, "receiver_open");
    return receiver;
}

const numbers = (from, to) => Array.from({ length: to - from }, (_, i) => ({ body: from + i }));
const distinct = (receiver) => new Set(receiver.messages.map((message) => message.body)).size;
let kept;

const scenarios = {
    async footer_and_selector(urls, name) {
        const [publisher, subscriber] = await Promise.all(urls.slice(0, 2).map(connect));
        const source = { address: name, filter: rhea.filter.selector("color IN ('red') AND JMSPriority > 5") };
        const receiver = await openReceiver(subscriber, { source });
        const send = await openSender(publisher, name);
        const red = { body: { a: [1] }, priority: 7, application_properties: { color: "red" }, footer: { sum: 3 } };
        await send([{ ...red, priority: 1 }, { ...red, application_properties: {} }, red]);
        await until(() => receiver.messages.length > 0);
        assert.deepEqual(JSON.parse(JSON.stringify(receiver.messages)), [red]);
        await close(publisher, subscriber);
    },

    // Three consumers with credit for 1,000 never settle, and the partition has 2,000 locks.
    async prefetch(urls, name) {
        const [idle, busy] = await Promise.all(urls.slice(0, 2).map(connect));
        await (await openSender(busy, name))(numbers(0, 5000));
        const hoarders = [];
        for (let i = 0; i < 3; i++) {
            // rhea takes at most 2,048 unsettled messages per session.
            const session = idle.create_session();
            session.begin();
            hoarders.push(await openReceiver(session, { source: name, credit_window: 1000, autoaccept: false }));
            await until(() => hoarders[i].messages.length >= 1000);
        }
        const worker = await openReceiver(busy, { source: name, credit_window: 1000 });
        await until(() => worker.messages.length >= 2000);
        assert.deepEqual(hoarders.map(distinct), [1000, 1000, 1000]);

        // Their locks end with their connection.
        idle.on("disconnected", () => {});
        idle.socket.destroy();
        await until(() => distinct(worker) === 5000);
        await close(busy);
    },

    async before_kill(urls, name) {
        const connection = await connect(urls[0]);
        kept = { connection, send: await openSender(connection, name), receiver: await openReceiver(connection, name) };
        await kept.send(numbers(0, 100));
    },

    async after_kill() {
        await kept.send(numbers(100, 200));
        await until(() => distinct(kept.receiver) === 200);
        await close(kept.connection);
    },
};

for await (const line of createInterface({ input: process.stdin })) {
    const { verb, urls, name } = JSON.parse(line);
    const error = await scenarios[verb](urls, name).then(() => null, (failure) => failure.stack);
    console.log(JSON.stringify({ error }));
}
