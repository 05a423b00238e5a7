using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.SchemaRegistry.Tests.Support;
using Broker.SchemaRegistry.Validation;
using Broker.Schemas;
using Broker.Server.Partitions;
using Broker.Server.Routing;
using Broker.Server.Services;
using Broker.Storage;
using Broker.Testing;
using static Broker.SchemaRegistry.Tests.Support.Samples;

namespace Broker.SchemaRegistry.Tests.Validation;

public sealed class SchemaValidatorTests(OneBroker broker) : IClassFixture<OneBroker>
{
    private const string Ids = "confluent.value.schema.validation=true";
    private const string Payloads = "broker.value.schema.validation=payload";

    private static readonly string Order = AvroOf("Order", "id:long", "paid:boolean");

    private TestCluster Cluster => broker.Cluster;

    [Fact]
    public async Task An_id_must_be_a_live_version_of_the_topics_subject()
    {
        await CreateAsync("ids", Ids);
        int own = await broker.Rest.RegisterAsync("ids-value", Order);
        int foreign = await broker.Rest.RegisterAsync("other-value", AvroOf("Other"));

        ProduceOutcome outcome = await ProduceAsync(
            "ids", Frame(own, 9, 9, 9), Frame(foreign), Frame(999_999), "plain"u8.ToArray(), [], null);

        Assert.Equal(PartitionFault.InvalidRecord, outcome.Fault);
        Assert.Equal([1, 2, 3, 4], outcome.RecordErrors!.Select(error => error.Index));
        Assert.StartsWith("Record 1: The value has schema id", outcome.Message);
        Assert.Contains("'ids-value'", outcome.Message);
        Assert.Equal(0, (await ProduceAsync("ids", Frame(own, 9), null)).BaseOffset.Value);

        await broker.Rest.TextAsync("DELETE /subjects/ids-value");
        await broker.Rest.TextAsync("GET /subjects");
        Assert.Equal(PartitionFault.InvalidRecord, (await ProduceAsync("ids", Frame(own))).Fault);
    }

    [Theory]
    [InlineData("AVRO", CompressionType.None, "0201", "0207", "paid")]
    [InlineData("AVRO", CompressionType.Gzip, "0201", "0207", "paid")]
    [InlineData("AVRO", CompressionType.Snappy, "0201", "02", "paid")]
    [InlineData("PROTOBUF", CompressionType.Lz4, "000801120161", "0008011201ff", "note")]
    [InlineData("JSON", CompressionType.Zstd, "7b226964223a317d", "7b226964223a22227d", "id")]
    public async Task A_bad_payload_is_reported_with_its_index_and_field(
        string type, CompressionType codec, string good, string bad, string field)
    {
        string topic = $"payload-{codec}";
        await CreateAsync(topic, Payloads);
        int id = await broker.Rest.RegisterAsync(
            $"{topic}-value", type switch { "AVRO" => Order, "JSON" => JsonOrder, _ => Proto }, type);
        byte[] valid = Frame(id, Convert.FromHexString(good)), invalid = Frame(id, Convert.FromHexString(bad));

        // The large batch is too much for an I/O thread, and its records span the chunks of a compressed stream.
        foreach (int before in new[] { 1, 1, 1 + (SchemaValidator.InlineBytes / (good.Length / 2)) })
        {
            (byte[]?, byte[]?)[] records = [.. Enumerable.Repeat<(byte[]?, byte[]?)>((null, valid), before)];
            Assert.Equal(PartitionFault.None, (await ProduceAsync(Cluster[1], topic, records, codec)).Fault);

            ProduceOutcome outcome = await ProduceAsync(Cluster[1], topic, [.. records, (null, invalid)], codec);
            Assert.Equal((PartitionFault.InvalidRecord, before), (outcome.Fault, outcome.BadRecord));
            Assert.Contains($"$.{field}", outcome.Message);
        }
    }

    [Fact]
    public async Task Keys_are_validated_unless_they_are_null_or_the_record_is_a_tombstone()
    {
        await CreateAsync("keys", "broker.key.schema.validation=payload");
        byte[] key = Frame(await broker.Rest.RegisterAsync("keys-key", "\"long\""), 2), any = [1];

        ProduceOutcome outcome =
            await ProduceAsync(Cluster[1], "keys", [(key, any), (null, any), (any, null), (any, any)]);

        Assert.Equal(3, Assert.Single(outcome.RecordErrors!).Index);
        Assert.Contains("The key", outcome.Message);
    }

    [Theory]
    [InlineData("by-record", "RecordNameStrategy", "shop.Refund")]
    [InlineData("both", "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy", "both-shop.Refund")]
    public async Task A_name_strategy_selects_the_subject_by_message(string topic, string strategy, string subject)
    {
        await CreateAsync(topic, Ids, $"confluent.value.subject.name.strategy={strategy}");
        int id = await broker.Rest.RegisterAsync(subject, Proto, "PROTOBUF");
        byte[] refund = Frame(id, 2, 2), order = Frame(id, 0);

        ProduceOutcome outcome = await ProduceAsync(topic, refund, order, refund, Frame(id, 2, 100));

        Assert.Equal([1, 3], outcome.RecordErrors!.Select(error => error.Index));
        Assert.Contains("shop.Order'", outcome.Message);
    }

    [Fact]
    public async Task Kafka_clients_transactions_and_routed_writes_are_validated_alike()
    {
        await CreateAsync("all", Payloads);
        int id = await broker.Rest.RegisterAsync("all-value", Order);
        byte[] valid = Frame(id, 2, 1), invalid = Frame(id, 2, 7);
        await using BrokerClient client = await Cluster.ConnectAsync(Token);
        await using Producer plain = client.CreateProducer();
        await using Producer transactional = client.CreateProducer(new ProducerOptions { TransactionalId = "t" });
        await transactional.InitTransactionsAsync(Token);
        await using var transaction = await transactional.BeginTransactionAsync(Token);

        foreach (Producer producer in new[] { plain, transactional })
        {
            await producer.SendAsync(new ProducerRecord { Topic = "all", Value = valid }, Token);
            RequestException refusal = await Assert.ThrowsAsync<RequestException>(
                () => producer.SendAsync(new ProducerRecord { Topic = "all", Value = invalid }, Token));
            Assert.Equal(ErrorCode.InvalidRecord, refusal.Code);
            Assert.Contains("$.paid", refusal.Message);
        }

        using ICallerSession session = Cluster[1].Node.Host!.Router.Open(RegistryBench.Caller);
        ProduceResult[] results = await session.ProduceAsync(
            (await session.ResolveAsync("all", AclOperation.Write)).Value!,
            [new(null, valid), new(null, invalid), new(null, valid)]);
        Assert.Equal([null, ErrorCode.InvalidRecord, null], results.Select(result => result.Error?.Code));
        Assert.StartsWith("The value does not match", results[1].Error!.Message);
    }

    [Fact]
    public async Task A_record_with_a_schema_GUID_in_a_header_is_refused_even_if_it_seems_to_have_a_prefix()
    {
        await CreateAsync("guids", Ids);
        byte[] value = Frame(await broker.Rest.RegisterAsync("guids-value", Order));
        await using BrokerClient client = await Cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();

        await SendAsync("__key_schema_id");
        RequestException refusal = await Assert.ThrowsAsync<RequestException>(() => SendAsync("__value_schema_id"));

        Assert.Equal(ErrorCode.InvalidRecord, refusal.Code);
        Assert.Contains("header __value_schema_id, which is not supported", refusal.Message);

        Task SendAsync(string header) => producer.SendAsync(
            new ProducerRecord { Topic = "guids", Value = value, Headers = [new(header, new byte[17])] }, Token);
    }

    [Fact]
    public async Task Dead_letters_do_not_bypass_validation()
    {
        await CreateAsync("dead", Payloads);
        using var builder = new RecordBatchBuilder();
        builder.Append(1, null, "poison"u8.ToArray());
        var router = (Router)Cluster[1].Node.Host!.Router;

        var refusal = await router.AppendDeadLettersAsync(
            Cluster[1].Node.Cluster!.Image.FindTopic("dead")!, 0, builder.Build().ToArray());

        Assert.StartsWith("validates schemas", refusal?.Message);
        Assert.Equal(0, (await ProduceAsync(Cluster[1], "dead", [(null, null)])).BaseOffset.Value);
    }

    /// <summary>Queues the batch at the broker's replica before it returns.</summary>
    internal static async Task<ProduceOutcome> ProduceAsync(
        TestBroker leader, string topic, (byte[]? Key, byte[]? Value)[] records, CompressionType codec = default)
    {
        using var builder = new RecordBatchBuilder(codec);
        foreach ((byte[]? key, byte[]? value) in records)
            builder.Append(1, key, value);
        ReadOnlyMemory<byte> bytes = builder.Build();
        SharedBuffer buffer = SharedBuffer.Rent(bytes.Length);
        bytes.CopyTo(buffer.Memory);
        ProduceService service = leader.Node.Services!.ProduceService;
        var call = RegistryBench.Caller with { Timeout = TimeSpan.FromMinutes(1) };
        ProduceOutcome outcome = await service.AppendAsync(
            call, service.Open(call, topic, 0, null), new ProduceBatch(buffer, 0, bytes.Length, false), true);
        buffer.Release();
        return outcome;
    }

    private static byte[] Frame(int id, params byte[] payload) => WireFormat.Frame(id, payload);

    private Task<ProduceOutcome> ProduceAsync(string topic, params byte[]?[] values) =>
        ProduceAsync(Cluster[1], topic, [.. values.Select(value => (default(byte[]), value))]);

    private Task CreateAsync(string topic, params string[] configs) => Cluster.CreateTopicAsync(
        topic,
        new TopicSettings
        {
            Partitions = 1,
            Configs = configs.ToDictionary(each => each.Split('=')[0], string? (each) => each.Split('=')[1]),
        },
        Token);
}
