using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Client.SchemaRegistry.Avro;
using Broker.Interop.Tests.Cluster;
using Broker.Interop.Tests.Schemas;
using Broker.Protocol;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>Confluent's .NET and JavaScript serdes and ours, against three broker processes that validate.</summary>
public sealed class SchemaRegistryTests
{
    private const int Partitions = 3;
    private const int RecordsDuringKill = 5;

    private static readonly SchemaTopic[] Topics = Enum.GetValues<SchemaTopic>();

    private readonly Dictionary<SchemaTopic, List<Order>> _sent =
        Topics.ToDictionary(each => each, _ => new List<Order>());

    // One test, because the cluster is most of the cost and each step needs the records of the one before.
    [Fact]
    [Trait("Tier", "Full")]
    public async Task Stock_serdes_exchange_records_with_the_SDK_while_schemas_evolve_and_a_broker_is_killed()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(8));
        CancellationToken token = deadline.Token;
        int[] ports = FreePorts.Take(3);
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(configure: settings =>
        {
            settings["schema.registry.bind"] = $"127.0.0.1:{ports[(int)settings["broker.id"]! - 1]}";
            settings["group.initial.rebalance.delay.ms"] = 0;
        });
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(cluster.Bootstrap), token);
        Dictionary<string, string?> configs = new() { ["broker.value.schema.validation"] = "payload" };
        TopicSettings validated = new() { Partitions = Partitions, ReplicationFactor = 3, Configs = configs };
        foreach (SchemaTopic topic in Topics)
            await client.Admin.CreateTopicAsync($"{topic}", validated, token);

        int victim = 1;
        SdkSchemaClient sdk = new(client, Urls, token);
        ConfluentSchemaClient confluent = new(cluster.Bootstrap, Urls, Partitions, token);
        using NodeSchemaClient node = new(cluster.Bootstrap, Urls);
        ISchemaClient[] all = [sdk, confluent, node];

        // The first writer of each topic registers its schema.
        await WriteAsync(SchemaTopic.Avro, 1, sdk, confluent, node);
        await WriteAsync(SchemaTopic.Protobuf, 1, node, sdk);
        await WriteAsync(SchemaTopic.JsonByConfluent, 1, confluent, sdk, node);
        await WriteAsync(SchemaTopic.JsonBySdk, 1, sdk, confluent, node);
        await ReadAsync(all);

        // The SDK registers three new versions while the registry's leader dies. That broker's URL comes first.
        victim = (await client.Admin.DescribeTopicAsync("__schema_registry", token)).Partitions[0].Leader.Value;
        await Task.WhenAll(
            EvolveAsync(sdk, SchemaTopic.Avro),
            EvolveAsync(sdk, SchemaTopic.Protobuf),
            EvolveAsync(sdk, SchemaTopic.JsonBySdk),
            cluster.Broker(victim).KillAsync());
        await WriteAsync(SchemaTopic.Avro, 2, sdk, confluent, node);
        await WriteAsync(SchemaTopic.Protobuf, 2, sdk, node);
        await WriteAsync(SchemaTopic.JsonByConfluent, 2, confluent, sdk, node);
        await WriteAsync(SchemaTopic.JsonBySdk, 2, sdk, confluent, node);
        await ReadAsync(all);

        using SchemaRegistryClient registry = new(Urls());
        await CheckVersionsAsync(registry, sdk, token);
        await CheckEqualBytesAsync(sdk, all);
        await CheckValidationAsync(client, token);

        string Urls() => string.Join(',', ports.Select((_, i) => $"http://127.0.0.1:{ports[(victim - 1 + i) % 3]}"));
    }

    private static async Task CheckValidationAsync(BrokerClient client, CancellationToken token)
    {
        await using var consumer = client.CreateConsumer<string, byte[]>();
        await consumer.AssignAsync(
            Enumerable.Range(0, Partitions).Select(i => new Model.TopicPartition("Avro", i)), token);
        byte[] valid = (await consumer.ReadAsync(token).FirstAsync(token)).Value!;
        await using var producer = client.CreateProducer<string, byte[]>(new() { Linger = TimeSpan.FromMinutes(1) });
        await producer.SendBatchAsync([new("Avro", "k", valid)], token);

        Task before = producer.SendAsync("Avro", "k", valid, token);
        var error = await Assert.ThrowsAsync<RequestException>(
            () => producer.SendBatchAsync([new("Avro", "k", null), new("Avro", "k", valid[..7])], token));

        await before;
        Assert.Equal((ErrorCode.InvalidRecord, 1), (error.Code, Assert.Single(error.RecordErrors).Index));
        Assert.Contains("$.id", error.RecordErrors[0].Message, StringComparison.Ordinal);
    }

    private async Task WriteAsync(SchemaTopic topic, int version, params ISchemaClient[] writers)
    {
        foreach (ISchemaClient writer in writers)
        {
            _sent[topic].Add(Order.Of(writer.Name, version));
            await writer.WriteAsync(topic, version, _sent[topic][^1]);
        }
    }

    private async Task EvolveAsync(SdkSchemaClient sdk, SchemaTopic topic)
    {
        for (int i = 0; i < RecordsDuringKill; i++)
        {
            _sent[topic].Add(Order.Of($"kill{i}", 2));
            await sdk.WriteAsync(topic, 2, _sent[topic][^1]);
        }
    }

    private async Task ReadAsync(ISchemaClient[] readers)
    {
        foreach ((SchemaTopic topic, List<Order> sent) in _sent)
        {
            foreach (ISchemaClient reader in readers.Where(each => each.Supports(topic)))
            {
                Order[] read = await reader.ReadAsync(topic, sent.Count);
                Assert.Equal(Lines(sent), Lines(read));

                IEnumerable<string> Lines(IEnumerable<Order> orders) =>
                    orders.Select(order => $"{reader.Name} {topic} {order}").Order();
            }
        }
    }

    private async Task CheckVersionsAsync(SchemaRegistryClient registry, SdkSchemaClient sdk, CancellationToken token)
    {
        // Every client's text for the same schema has the same version.
        foreach (SchemaTopic topic in Topics)
            Assert.Equal([1, 2], await registry.ListVersionsAsync($"{topic}-value", token: token));

        List<Order> sent = _sent[SchemaTopic.Avro];
        Order[] old = await sdk.ReadAsync(
            SchemaTopic.Avro, sent.Count, AvroSerdes.Generic(registry, Order.AvroSchema(1)), Order.From);
        Assert.Equal(sent.Select(order => order with { Note = "" }).OrderBy(o => o.Id), old.OrderBy(o => o.Id));

        var error = await Assert.ThrowsAsync<SchemaRegistryException>(
            () => registry.RegisterAsync("Avro-value", new(SchemaType.Avro, "\"int\""), token: token));
        Assert.Equal(SchemaErrorCodes.IncompatibleSchema, error.ErrorCode);
    }

    private async Task CheckEqualBytesAsync(SdkSchemaClient sdk, ISchemaClient[] writers)
    {
        Order same = new("same", 7, "ascii");
        foreach (SchemaTopic topic in Topics)
        {
            ISchemaClient[] able = [.. writers.Where(each => each.Supports(topic))];
            foreach (ISchemaClient writer in able)
                await writer.WriteAsync(topic, 2, same);
            byte[][] values = await sdk.ReadAsync(topic, _sent[topic].Count + able.Length, Serdes.Bytes, each => each);
            string[] copies =
                [.. values.Where(each => each.AsSpan().IndexOf("same"u8) >= 0).Select(Convert.ToHexString)];
            Assert.Equal(Enumerable.Repeat(copies[0], able.Length), copies);
        }
    }
}
