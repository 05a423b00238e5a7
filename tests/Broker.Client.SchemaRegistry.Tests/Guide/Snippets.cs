using System.Buffers;
using System.Text;
using Avro;
using Avro.Generic;
using Broker.Client.Hosting;
using Broker.Client.SchemaRegistry.Avro;
using Broker.Client.SchemaRegistry.Json;
using Broker.Client.SchemaRegistry.Protobuf;
using Broker.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Shop.V1;

namespace Broker.Client.SchemaRegistry.Tests.Guide;

/// <summary>The code of docs/develop/sdk-schemas.md, in the order of the page.</summary>
internal static class Snippets
{
    // <snippet>
    public sealed record Payment(string Id, decimal Amount);
    // </snippet>

    public static async Task StartAsync()
    {
        // <snippet>
        using var registry = new SchemaRegistryClient("http://localhost:8081,http://localhost:8082");
        var serde = JsonSchemaSerdes.For<Payment>(registry);
        var options = ClientOptions.For("localhost:9092");
        await using var client = await BrokerClient.ConnectAsync(options);

        await using var producer = client.CreateProducer<string, Payment>(values: serde);
        await producer.SendAsync("payments", "p-1", new Payment("p-1", 9.50m)); // registers payments-value

        await using var consumer = client.CreateConsumer<string, Payment>(new() { GroupId = "books" }, values: serde);
        consumer.Subscribe("payments");
        await consumer.ConsumeAsync((record, _) => Console.Out.WriteLineAsync($"{record.Value}"));
        // </snippet>
    }

    public static void Host(IServiceCollection services, ISchemaRegistryClient registry)
    {
        // <snippet>
        services.AddBroker(ClientOptions.For("localhost:9092"))
            .AddSerde(ProtobufSerdes.For<Order>(registry, new() { Selection = SchemaSelection.Lookup }))
            .AddProducer<string, Order>();
        // </snippet>
    }

    public static async Task AvroAsync(BrokerClient client, ISchemaRegistryClient registry, CancellationToken token)
    {
        // <snippet>
        var schema = (RecordSchema)Schema.Parse("""
            {"type": "record", "name": "shop.Visit", "fields": [
              {"name": "page", "type": "string"},
              {"name": "seconds", "type": "long", "default": 0}]}
            """);
        GenericRecord visit = new(schema);
        visit.Add("page", "/basket");
        visit.Add("seconds", 12L);

        await using var producer = client.CreateProducer(
            keys: AvroSerdes.Primitive<string>(registry), values: AvroSerdes.Generic(registry, readerSchema: schema));
        await producer.SendAsync("visits", "ann", visit, token);
        // </snippet>
    }

    public static async Task RejectedAsync(
        IBrokerProducer<string, byte[]> producer, ProducerRecord<string, byte[]>[] records, CancellationToken token)
    {
        // <snippet>
        try
        {
            await producer.SendBatchAsync(records, token);
        }
        catch (RequestException error) when (error.Code == ErrorCode.InvalidRecord && error.RecordErrors.Count > 0)
        {
            foreach ((int index, string reason) in error.RecordErrors)
                Console.WriteLine($"{records[index].Key}: {reason}");
        }
        // </snippet>
    }

    public static async Task ManageAsync(ISchemaRegistryClient registry, CancellationToken token)
    {
        // <snippet>
        SchemaDefinition schema = new(SchemaType.Avro, await File.ReadAllTextAsync("visit.avsc", token));
        CompatibilityResult check = await registry.CheckCompatibilityAsync("visits-value", schema, token: token);
        if (check.IsCompatible)
            Console.WriteLine($"id {await registry.RegisterAsync("visits-value", schema, token: token)}");
        else
            Console.WriteLine(string.Join('\n', check.Messages));
        // </snippet>
    }

    // <snippet>
    public sealed class CharsetSerde : IAsyncSerde<string>
    {
        public ValueTask SerializeAsync(
            string value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token)
        {
            EncodingOf(context).GetBytes(value, output);
            return default;
        }

        public ValueTask<string> DeserializeAsync(
            ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token) =>
            new(EncodingOf(context).GetString(data.Span));

        private static Encoding EncodingOf(SerdeContext context) =>
            context.Headers.LastOrDefault(header => header.Key == "charset").Value is { } name
                ? Encoding.GetEncoding(Encoding.ASCII.GetString(name))
                : Encoding.UTF8;
    }
    // </snippet>
}
