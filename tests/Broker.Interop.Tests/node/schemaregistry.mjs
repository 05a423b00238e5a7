// Confluent's JavaScript serdes over kafkajs. The package's index would also load three cloud SDKs.
import { randomUUID } from "node:crypto";
import { create, createFileRegistry, createMutableRegistry, fromBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema, file_google_protobuf_timestamp } from "@bufbuild/protobuf/wkt";
import { SchemaRegistryClient } from "@confluentinc/schemaregistry/dist/schemaregistry-client.js";
import { AvroDeserializer, AvroSerializer } from "@confluentinc/schemaregistry/dist/serde/avro.js";
import { JsonDeserializer, JsonSerializer } from "@confluentinc/schemaregistry/dist/serde/json.js";
import { ProtobufDeserializer, ProtobufSerializer } from "@confluentinc/schemaregistry/dist/serde/protobuf.js";
import { SerdeType } from "@confluentinc/schemaregistry/dist/serde/serde.js";
import { insist, serve } from "./client.mjs";
import { consumerOf, kafka } from "./kafkajs-reader.mjs";

// It retries a dead URL before it tries the next one.
const connect = ({ urls }) => new SchemaRegistryClient({ baseURLs: urls.split(","), retriesWaitMs: 20 });
const descriptorOf = (base64) => fromBinary(FileDescriptorProtoSchema, Buffer.from(base64, "base64"));

function serializeProtobuf(request) {
    const { id, cents, note } = request.order;
    const files = createFileRegistry(descriptorOf(request.events), (name) =>
        name === "shop/money.proto" ? descriptorOf(request.money) : file_google_protobuf_timestamp,
    );
    const options = { autoRegisterSchemas: true, registry: createMutableRegistry(files) };
    const message = create(files.getMessage("shop.Events.Order"), { id, total: { cents }, note });
    return new ProtobufSerializer(connect(request), SerdeType.VALUE, options).serialize(request.topic, message);
}

function serialize(request) {
    const { topic, order, version } = request;
    if (topic === "Protobuf") {
        return serializeProtobuf(request);
    }
    const Serializer = topic === "Avro" ? AvroSerializer : JsonSerializer;
    // Its validator does not know draft-04.
    const options = { useLatestVersion: true, validate: topic === "JsonBySdk" };
    const value = version === 1 ? { id: order.id, cents: order.cents } : order;
    return new Serializer(connect(request), SerdeType.VALUE, options).serialize(topic, value);
}

async function write(request) {
    const value = await serialize(request);
    const producer = kafka(request).producer({ idempotent: true });
    // It needs the controller, which may be the broker that was killed.
    await insist(() => producer.connect());
    try {
        await producer.send({ topic: request.topic, messages: [{ key: request.order.id, value }] });
    } finally {
        await producer.disconnect();
    }
}

async function read(request) {
    const { topic, count } = request;
    const values = new Map();
    const { promise, resolve, reject } = Promise.withResolvers();
    const consumer = consumerOf({ ...request, group: randomUUID(), session: 60000 });
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || reject(payload.error));
    await consumer.connect();
    try {
        await consumer.subscribe({ topics: [topic], fromBeginning: true });
        await consumer.run({
            // A consumer that restarts reads records again.
            eachMessage: async ({ partition, message }) => {
                if (values.set(`${partition}:${message.offset}`, message.value).size === count) {
                    resolve();
                }
            },
        });
        await promise;
    } finally {
        await consumer.disconnect();
    }

    const Deserializer = { Avro: AvroDeserializer, Protobuf: ProtobufDeserializer }[topic] ?? JsonDeserializer;
    const deserializer = new Deserializer(connect(request), SerdeType.VALUE, {});
    const orders = [];
    for (const value of values.values()) {
        const { id, cents, total, note } = await deserializer.deserialize(topic, value);
        orders.push({ id, cents: cents ?? total.cents, note: note ?? "" });
    }
    return { orders };
}

await serve({ write, read });
