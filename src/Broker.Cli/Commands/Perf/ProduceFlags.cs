using System.CommandLine;
using Broker.Client;
using Broker.Protocol.Compression;

namespace Broker.Cli.Commands.Perf;

/// <summary>The options of the <c>perf</c> commands that write.</summary>
internal sealed class ProduceFlags
{
    private readonly Option<string?> _size = new("--record-size", "-s") { Description = "Value size; default: 1KiB" };
    private readonly Option<int?> _keys = new("--keys") { Description = "Distinct keys; default: no keys" };
    private readonly Option<Acks?> _acks = new("--acks") { Description = "Default: all" };
    private readonly Option<CompressionType> _compression = new("--compression") { Description = "Default: none" };
    private readonly Option<string?> _batch = new("--batch-size") { Description = "Largest batch; default: 512KiB" };
    private readonly Option<string?> _linger = new("--linger") { Description = "Batching delay; default: 2ms" };
    private readonly Option<double?> _rate = new("--rate", "--throughput")
    {
        Description = "Records per second in total; latency counts from each record's due time; default: no limit",
    };

    private readonly Option<string?> _warmup = new("--warmup")
    {
        Description = "First write for this long without measuring; default: 0",
    };

    private readonly Option<int?> _producers = new("--producers")
    {
        Description = "Producers, each with its own connections; default: 1",
    };

    private readonly Option<PayloadKind?> _payload = new("--payload")
    {
        Description = "Incompressible bytes, or JSON-like text; default: text with --compression, otherwise random",
    };

    private readonly Option<string?> _buffer = new("--buffer-size")
    {
        Description = "Unacknowledged bytes per producer; default: 16MiB",
    };

    private readonly Option<int?> _partitions = new("--partitions", "-p")
    {
        Description = "Used if the topic has to be created; default: the cluster's",
    };

    private readonly Option<short?> _replicas = new("--replication-factor", "-r")
    {
        Description = "Used if the topic has to be created; default: the cluster's",
    };

    public Option[] All =>
    [
        _size, _rate, _warmup, _producers, _keys, _payload, _acks, _compression, _batch, _linger, _buffer, _partitions,
        _replicas,
    ];

    public ProducePlan Read(ParseResult parsed, int minRecordBytes, TimeSpan timeout)
    {
        int size = parsed.GetBytes(_size, minRecordBytes) ?? 1024;
        int batch = parsed.GetBytes(_batch, 1) ?? ProducerOptions.Default.BatchBytes;
        int largest = Math.Max(size, batch);
        ProducerOptions options = new()
        {
            Acks = parsed.GetValue(_acks) ?? Acks.All,
            Compression = parsed.GetValue(_compression),
            BatchBytes = batch,
            BufferBytes = parsed.GetBytes(_buffer, largest) ?? Math.Max(16 << 20, 2L * largest),
            Linger = parsed.GetDuration(_linger, allowsZero: true, "ms") ?? ProducerOptions.Default.Linger,
            DeliveryTimeout = timeout,
        };
        TopicSettings topic = new()
        {
            Partitions = parsed.GetAtLeast(_partitions, 1),
            ReplicationFactor = parsed.GetAtLeast(_replicas, (short)1),
        };
        return new(options, topic, size, ClientCount.Read(parsed, _producers))
        {
            Rate = parsed.GetValue(_rate) is { } rate and not (>= 0.001 and <= 1e9)
                ? throw new UsageException($"--rate {rate}: use 0.001 to 1e9 records a second, or omit it for no limit")
                : parsed.GetValue(_rate),
            Keys = parsed.GetAtLeast(_keys, 0) ?? 0,
            Payload = parsed.GetValue(_payload)
                ?? (options.Compression == CompressionType.None ? PayloadKind.Random : PayloadKind.Text),
            Warmup = parsed.GetDuration(_warmup, allowsZero: true) ?? TimeSpan.Zero,
        };
    }
}
