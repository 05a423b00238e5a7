using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Clients;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Reports;
using Broker.Client;
using Confluent.Kafka;
using AclOperation = Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Harness.Soak;

/// <summary>
/// Writes a binary file to a tiered topic with librdkafka, again and again, and finally compares every copy with it.
/// </summary>
internal sealed class StockFileCopy(ProductionCluster profile) : ISoakActivity
{
    public const string Topic = "stock-file";

    private const int ChunkBytes = 1024;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly byte[][] _chunks = [.. File.ReadAllBytes(typeof(Library).Assembly.Location).Chunk(ChunkBytes)];
    private readonly Action<IClient, LogMessage> _log = RdkafkaLog.ToFile(Path.Combine(profile.Folder, $"{Topic}.log"));
    private RdkafkaLibrary? _library;
    private long _sent;
    private long _acknowledgedBytes;
    private volatile string? _problem;

    public IEnumerable<(string Meaning, long Count)> Evidence =>
        [("file bytes written by librdkafka", Interlocked.Read(ref _acknowledgedBytes))];

    public RunCheck Check => new(
        "file-differs",
        "librdkafka did not read back the file that it wrote",
        _problem is null ? 0 : 1,
        _problem is { } problem ? [problem] : []);

    public async Task PrepareAsync(CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(profile.Connection);
        await client.Admin.CreateTopicAsync(Topic, new() { Partitions = 1, Configs = TieredStore.TopicConfigs }, token);
        Grant[] grants =
            [Grant.Topic(Topic, AclOperation.Read, AclOperation.Write), Grant.Group(Topic, AclOperation.Read)];
        _library = new(await profile.AddUserAsync(Topic, grants, token));
    }

    public async Task RunAsync(CancellationToken until)
    {
        ProducerConfig config = new(_library!.Settings()) { EnableIdempotence = true, MessageTimeoutMs = 0 };
        using var producer = new ProducerBuilder<Null, byte[]>(config).SetLogHandler(_log).Build();
        try
        {
            // After the end of the run, the last copy is completed without pauses.
            for (; await Deadline.SleepAsync(Interval, until) || _sent % _chunks.Length != 0; _sent++)
                producer.Produce(Topic, new() { Value = _chunks[_sent % _chunks.Length] }, OnDelivery);
            if (await Task.Run(() => producer.Flush(profile.Cluster.HealTimeout), CancellationToken.None) > 0)
                _problem ??= "some records were never acknowledged";
        }
        catch (KafkaException failure)
        {
            _problem ??= $"the producer failed: {failure.Message}";
        }
    }

    public async Task VerifyAsync(CancellationToken token)
    {
        try
        {
            _problem ??= await Task.Run(() => FindDifference(token), token);
        }
        catch (KafkaException failure)
        {
            _problem = $"the consumer failed: {failure.Message}";
        }
    }

    private void OnDelivery(DeliveryReport<Null, byte[]> report)
    {
        if (report.Error.IsError)
            _problem ??= $"a write failed: {report.Error.Reason}";
        else
            Interlocked.Add(ref _acknowledgedBytes, report.Message.Value.Length);
    }

    private string? FindDifference(CancellationToken token)
    {
        ConsumerConfig config = new(_library!.Settings())
        {
            GroupId = Topic,
            CheckCrcs = true,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Error,
        };
        using var consumer = new ConsumerBuilder<Ignore, byte[]>(config).SetLogHandler(_log).Build();
        consumer.Assign(new TopicPartitionOffset(Topic, 0, 0));
        for (long read = 0; ; read++)
        {
            token.ThrowIfCancellationRequested();
            if (consumer.Consume(profile.Cluster.HealTimeout) is not { IsPartitionEOF: false } record)
                return read == _sent ? null : $"{_sent} records were written, but {read} were read";
            if (!record.Message.Value.AsSpan().SequenceEqual(_chunks[read % _chunks.Length]))
                return $"offset {record.Offset} differs from the file at byte {read % _chunks.Length * ChunkBytes}";
        }
    }
}
