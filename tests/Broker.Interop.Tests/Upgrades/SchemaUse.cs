using System.Buffers.Binary;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Interop.Tests.Cluster;
using Broker.Protocol;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>A topic that validates payloads. Each round registers a version of its schema, at a follower.</summary>
internal sealed class SchemaUse : IFeatureUse
{
    private const string Topic = "orders";
    private const string Subject = $"{Topic}-value";
    private const int PrefixBytes = 5;

    private readonly int[] _ports = FreePorts.Take(3);
    private readonly List<RegisteredSchema> _versions = [];
    private readonly List<byte[]?> _records = [];

    public void Configure(JsonObject settings) =>
        settings["schema.registry.bind"] = $"127.0.0.1:{_ports[(int)settings["broker.id"]! - 1]}";

    public Task CreateAsync(Round round) =>
        round.CreateTopicAsync(Topic, new() { ["broker.value.schema.validation"] = "payload" });

    public async Task RunAsync(Round round)
    {
        await RegisterAsync(round);
        foreach (BrokerProcess broker in round.Cluster.Brokers)
            await CheckVersionsAsync(round, broker.Id);

        await using var producer = round.Client.CreateProducer<string, byte[]>();
        foreach (RegisteredSchema schema in _versions)
        {
            byte[] valid = Encode(schema.Id, fields: schema.Version);
            await producer.SendAsync(Topic, null, valid, round.Token);
            _records.Add(valid);
            await AssertRefusedAsync(Encode(schema.Id, fields: schema.Version - 1));
        }

        await AssertRefusedAsync(Encode(_versions[^1].Id + 1, fields: 1));
        Assert.Equal(_records, (await round.ReadAllAsync<byte[]>(Topic)).Select(record => record.Value));

        async Task AssertRefusedAsync(byte[] value)
        {
            var error = await Assert.ThrowsAsync<RequestException>(
                () => producer.SendAsync(Topic, null, value, round.Token));
            Assert.Equal(ErrorCode.InvalidRecord, error.Code);
        }
    }

    /// <summary>Version N has N fields.</summary>
    private static SchemaDefinition SchemaOf(int version)
    {
        IEnumerable<string> fields =
            Enumerable.Range(1, version).Select(i => $$"""{"name":"f{{i}}","type":"long","default":0}""");
        return new(SchemaType.Avro, $$"""{"type":"record","name":"Order","fields":[{{string.Join(',', fields)}}]}""");
    }

    /// <summary>Confluent's wire format. Each field is 0, which Avro encodes as one zero byte.</summary>
    private static byte[] Encode(int id, int fields)
    {
        byte[] value = new byte[PrefixBytes + fields];
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(1), id);
        return value;
    }

    private async Task RegisterAsync(Round round)
    {
        using SchemaRegistryClient registry = Connect(round.Follower);
        int version = _versions.Count + 1;
        int id = await registry.RegisterAsync(Subject, SchemaOf(version), token: round.Token);
        Assert.All(_versions, earlier => Assert.True(id > earlier.Id, $"id {id} follows id {earlier.Id}"));
        _versions.Add(new(Subject, version, id, SchemaOf(version)));

        var error = await Assert.ThrowsAsync<SchemaRegistryException>(
            () => registry.RegisterAsync(Subject, new(SchemaType.Avro, "\"int\""), token: round.Token));
        Assert.Equal(SchemaErrorCodes.IncompatibleSchema, error.ErrorCode);
    }

    private async Task CheckVersionsAsync(Round round, int broker)
    {
        using SchemaRegistryClient registry = Connect(broker);
        Assert.Equal(
            _versions.Select(each => each.Version), await registry.ListVersionsAsync(Subject, token: round.Token));
        foreach (RegisteredSchema expected in _versions)
        {
            RegisteredSchema found = await registry.GetVersionAsync(Subject, expected.Version, token: round.Token);
            Assert.Equal((expected.Id, expected.Schema.Text), (found.Id, found.Schema.Text));
        }
    }

    // A new client has an empty cache.
    private SchemaRegistryClient Connect(int broker) => new($"http://127.0.0.1:{_ports[broker - 1]}");
}
