using System.Collections.Concurrent;
using System.Net.Sockets;
using Broker.Model;
using Broker.Protocol;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

/// <summary>A NAT drops idle connections without a reset. No request times out during these tests.</summary>
[Trait("Tier", "Default")]
public sealed class IdleConnectionTests(SharedCluster shared) : QueueTest(shared)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(6);

    private readonly SkippingClock _clock = new();
    private readonly ConcurrentQueue<NatStream> _streams = [];

    [Theory]
    [InlineData(Acks.All)]
    [InlineData(Acks.None)]
    public async Task A_producer_reconnects(Acks acks)
    {
        await using BrokerClient client = await ConnectAsync(records: 0);
        await using var producer = client.CreateProducer<string, int>(
            new() { Acks = acks, Idempotent = false, CloseTimeout = TimeSpan.FromSeconds(1) });
        await producer.SendAsync(Topic, null, 0, Token);

        DropAll();
        await producer.SendAsync(Topic, null, 1, Token).WaitAsync(Token);

        await using var consumer = Client.CreateConsumer<string, int>();
        await consumer.AssignAsync([First], Token);
        Assert.Equal(Numbers(0, 2), await TakeAsync(consumer, 2));
    }

    [Fact]
    public async Task A_transaction_commits()
    {
        await using BrokerClient client = await ConnectAsync(records: 0);
        await using var producer = client.CreateProducer<string, int>(new() { TransactionalId = Topic });
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync(Topic, null, 0, Token);

        DropAll();
        await transaction.CommitAsync(Token);

        Assert.Equal(Numbers(0, 1), await ValuesAsync(Topic));
    }

    [Fact]
    public async Task An_admin_change_is_sent_once()
    {
        await using BrokerClient client = await ConnectAsync(records: 0);
        await client.Admin.CreateTopicAsync($"{Topic}-a", new() { Partitions = 1 }, Token);

        DropAll();
        await client.Admin.CreateTopicAsync($"{Topic}-b", new() { Partitions = 1 }, Token);

        Assert.Contains(_streams, each => each.HasLostData);
    }

    [Fact]
    public async Task A_consumer_with_a_full_buffer_continues()
    {
        await using BrokerClient client = await ConnectAsync(records: 3);
        await using var consumer = client.CreateConsumer<string, int>(new() { ReadAhead = 1, MaxBatchRecords = 1 });
        await consumer.AssignAsync([First], Token);
        await ProcessAsync(consumer, 1);

        DropAll();
        await WriteAsync(1, [3]);

        Assert.Equal(Numbers(1, 3), await ProcessAsync(consumer, 3));
    }

    [Fact]
    public async Task A_busy_queue_worker_keeps_its_connection_in_use()
    {
        await PrepareAsync(1, 1, "share.record.lock.duration.ms=60000");
        await using BrokerClient client = await BrokerClient.ConnectAsync(Options(), Token);
        await using var consumer = client.CreateQueueConsumer<string, int>(new() { GroupId = Topic });
        consumer.Subscribe(Topic);
        QueueRecord<string, int> job = await NextAsync(consumer);
        NatStream session = _streams.Last(each => each.Sent.Contains(ApiKey.ShareFetch));

        session.Sent.Clear();
        _clock.Skip(Pause);
        await UntilAsync(() => session.Sent.Contains(ApiKey.ApiVersions));
        job.Accept();

        Assert.Equal(0, await consumer.FlushAsync(Token));
    }

    [Fact]
    public async Task A_queue_worker_replaces_a_dropped_connection()
    {
        await PrepareAsync(1, 2, "share.record.lock.duration.ms=60000");
        await using BrokerClient client = await BrokerClient.ConnectAsync(Options(), Token);
        await using var consumer = client.CreateQueueConsumer<string, int>(new() { GroupId = Topic });
        consumer.Subscribe(Topic);
        await (await NextAsync(consumer)).AcceptAsync(Token);

        DropAll();

        Assert.Equal(1, (await NextAsync(consumer)).Value);
    }

    private async Task<BrokerClient> ConnectAsync(int records)
    {
        await FillAsync(1, records);
        return await BrokerClient.ConnectAsync(Options(), Token);
    }

    private ClientOptions Options() =>
        Cluster.ClientOptions with { Clock = _clock, OpenTunnel = OpenAsync, RequestTimeout = TimeSpan.FromMinutes(1) };

    private void DropAll()
    {
        foreach (NatStream stream in _streams)
            stream.MayBeDropped = true;
        _clock.Skip(Pause);
    }

    private async Task<Stream> OpenAsync(HostAndPort address, CancellationToken token)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address.Host, address.Port, token);
        NatStream stream = new(socket);
        _streams.Enqueue(stream);
        return stream;
    }

    private sealed class NatStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        /// <summary>A late response clears it, because that connection was not idle.</summary>
        public bool MayBeDropped { get; set; }

        public bool HasLostData { get; private set; }

        public ConcurrentQueue<ApiKey> Sent { get; } = [];

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            int read = await base.ReadAsync(buffer, cancellationToken);
            MayBeDropped = false;
            return read;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken)
        {
            Sent.Enqueue((ApiKey)buffer.Span[5]);
            HasLostData |= MayBeDropped;
            return HasLostData ? default : base.WriteAsync(buffer, cancellationToken);
        }
    }
}
