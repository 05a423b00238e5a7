using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;

namespace Broker.Interop.Tests.Schemas;

/// <summary>Confluent.Kafka with Confluent's Avro and JSON Schema serdes.</summary>
internal sealed class ConfluentSchemaClient(
    string bootstrap, Func<string> urls, int partitions, CancellationToken token) : ISchemaClient
{
    public string Name => "confluent";

    public bool Supports(SchemaTopic topic) => topic != SchemaTopic.Protobuf;

    public async Task WriteAsync(SchemaTopic topic, int version, Order order)
    {
        using CachedSchemaRegistryClient registry = Connect();
        bool registers = topic == SchemaTopic.JsonByConfluent;
        JsonSerializerConfig json =
            new() { AutoRegisterSchemas = registers, UseLatestVersion = !registers, LatestCompatibilityStrict = false };
        if (topic == SchemaTopic.Avro)
            await SendAsync(new AvroSerializer<GenericRecord>(registry), order.ToAvro(version));
        else if (version == 1)
            await SendAsync(new JsonSerializer<JsonOrder>(registry, json), order.ToJson1());
        else
            await SendAsync(new JsonSerializer<JsonOrderWithNote>(registry, json), order.ToJson2());

        async Task SendAsync<T>(IAsyncSerializer<T> serializer, T value)
        {
            ProducerConfig config = new() { BootstrapServers = bootstrap, EnableIdempotence = true };
            using var producer = new ProducerBuilder<string, T>(config).SetValueSerializer(serializer).Build();
            await producer.ProduceAsync($"{topic}", new() { Key = order.Id, Value = value }, token);
        }
    }

    public async Task<Order[]> ReadAsync(SchemaTopic topic, int count)
    {
        using CachedSchemaRegistryClient registry = Connect();
        AvroDeserializer<GenericRecord> avro = new(registry);
        JsonDeserializer<JsonOrderWithNote> json = new(registry, new JsonDeserializerConfig());
        ConsumerConfig config = new() { BootstrapServers = bootstrap, GroupId = "unused", EnableAutoCommit = false };
        using var consumer = new ConsumerBuilder<Ignore, byte[]>(config).Build();
        consumer.Assign(
            Enumerable.Range(0, partitions).Select(i => new TopicPartitionOffset($"{topic}", i, Offset.Beginning)));
        Order[] orders = new Order[count];
        for (int i = 0; i < count; i++)
        {
            Message<Ignore, byte[]> record = consumer.Consume(token).Message;
            SerializationContext context = new(MessageComponentType.Value, $"{topic}", record.Headers);
            orders[i] = topic == SchemaTopic.Avro
                ? Order.From(await avro.DeserializeAsync(record.Value, isNull: false, context))
                : Order.From(await json.DeserializeAsync(record.Value, isNull: false, context));
        }

        return orders;
    }

    // It retries a dead URL before it tries the next one.
    private CachedSchemaRegistryClient Connect() => new(new SchemaRegistryConfig { Url = urls(), RetriesWaitMs = 20 });
}
