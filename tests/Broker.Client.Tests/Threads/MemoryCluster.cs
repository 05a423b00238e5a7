using System.Collections.Concurrent;
using Broker.Interleaving;
using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Client.Tests.Threads;

/// <summary>A whole client, and a scripted broker with the topic "t", without sockets and on virtual time.</summary>
internal sealed class MemoryCluster
{
    public static readonly TopicPartition Partition = new("t", 0);

    private readonly Lock _serving = new();

    public MemoryCluster(Run run)
    {
        Broker.Topics["t"] = 1;
        Client = BrokerClient.Create(
            new() { BootstrapServers = [Broker.Address], Clock = run.Time, LoggerFactory = Log, OpenTunnel = Open });
    }

    /// <summary>The scheduler ends a scenario, so its calls need no test token.</summary>
    public static CancellationToken Never => CancellationToken.None;

    /// <summary>It serves one request at a time.</summary>
    public ScriptedBroker Broker { get; } = new(listens: false) { TopicId = IdOf(1) };

    public BrokerClient Client { get; }

    public LogLines Log { get; } = new();

    public ConcurrentQueue<MemoryConnection> Connections { get; } = [];

    public static TopicId IdOf(int number) => new(new Guid(number, 0, 0, new byte[8]));

    /// <summary>A batch in which each record's value is its offset.</summary>
    public static byte[] Batch(long first, int count)
    {
        using RecordBatchBuilder builder = new();
        for (int i = 0; i < count; i++)
            builder.Append(0, null, [(byte)(first + i)]);
        byte[] batch = builder.Build().ToArray();
        System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(batch, first);
        return batch;
    }

    public void Disconnect() => Array.ForEach(Connections.ToArray(), connection => connection.Disconnect());

    private Task<Stream> Open(HostAndPort address, CancellationToken token)
    {
        MemoryConnection connection = new(Broker, _serving);
        Connections.Enqueue(connection);
        return Task.FromResult<Stream>(connection);
    }
}
