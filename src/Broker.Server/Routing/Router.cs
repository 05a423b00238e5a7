using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Configuration.Live;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Inspection;
using Broker.Server.Routing.Lanes;
using Broker.Server.Routing.Operations;
using Broker.Server.Routing.Requests;
using Broker.Server.Routing.Writing;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Access;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Routing;

/// <summary>
/// The state that the sessions of one broker share. Protocol adapters see it only as <see cref="IRouter"/>.
/// </summary>
internal sealed class Router(PeerLanes lanes, TunnelPool tunnels) : IRouter
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private uint _sessions;

    public required LeaderCalls Leaders { get; init; }

    public required BrokerRequests Requests { get; init; }

    public required BrokerInspector Inspector { get; init; }

    public required Authorizer Authorizer { get; init; }

    public required QuotaLimiter Quotas { get; init; }

    public required MetadataService Metadata { get; init; }

    public required LiveOptions Options { get; init; }

    public required RandomIds Ids { get; init; }

    public required DiskReads Decompression { get; init; }

    public required ProducerPool Producers { get; init; }

    public required TransactionalIds TransactionalIds { get; init; }

    public required ReceiveLines Lines { get; init; }

    public required ShareSubscriptions Subscriptions { get; init; }

    public required TemporaryQueues TemporaryQueues { get; init; }

    public required ImplicitQueues ImplicitQueues { get; init; }

    public required ProcessIncarnation Process { get; init; }

    /// <summary>Periodic work of other components, which runs in turn. Set it during startup.</summary>
    public Func<CancellationToken, Task>[] Sweeps { get; set; } = [];

    /// <summary>The writes in flight, which a stopping broker lets finish.</summary>
    public ActiveCalls Writes { get; } = new();

    public ICallerSession Open(in CallContext caller, IHeldRecords? held = null) => new CallerSession(
        this,
        new CallerAccess(caller with { Cancellation = default }, Leaders.Cluster, Authorizer),
        held,
        NextSeed());

    /// <summary>Begins a transaction under an id that the caller is authorized for. The caller must end it.</summary>
    public async Task<Routed<CallerTransaction>> BeginTransactionAsync(CallContext caller, string id, TimeSpan timeout)
    {
        var access = new CallerAccess(caller with { Cancellation = default }, Leaders.Cluster, Authorizer);
        Routed<TransactionalIds.Lease> lease = await TransactionalIds.RentAsync(access.Authorized, timeout, id);
        return lease.Error ?? new Routed<CallerTransaction>(
            new(TransactionalIds, lease.Value!, Leaders, access, Options, NextSeed()), null);
    }

    /// <summary>
    /// One attempt. Returns null once the batch is durable, or else an error that is worded to follow the topic's name.
    /// </summary>
    public async Task<(string Message, ErrorCause? Cause)?> AppendDeadLettersAsync(
        TopicImage topic, int partition, byte[] batch)
    {
        SharedBuffer buffer = SharedBuffer.Rent(batch.Length);
        batch.CopyTo(buffer.Memory);
        var call = new DeadLettersCall(
            CallContext.OfBroker(Leaders.Cluster.Self, CancellationToken.None),
            topic.Id, [new(partition, 0)], new ProduceBatch(buffer, 0, batch.Length, Exclusive: false));
        PartResult result = (await Leaders.CallAsync(call)).Parts[0];
        buffer.Release();
        return result.Error is ErrorCode.LeaderNotAvailable or ErrorCode.NetworkException
            ? ($"is unavailable. {result.Message}", null)
            : result.Failure is { } error ? (error.Message, error.Cause) : null;
    }

    public async Task RunAsync(CancellationToken stop)
    {
        TimeProvider time = Leaders.Deadlines.Time;
        try
        {
            while (true)
            {
                await Task.Delay(SweepInterval, SharedTick.Of(time), stop);
                Producers.Expire(Leaders.Cluster.Image);
                tunnels.CloseIdle();
                await TemporaryQueues.SweepAsync(stop).OrCancelledAsync(stop);
                foreach (Func<CancellationToken, Task> sweep in Sweeps)
                    await sweep(stop).OrCancelledAsync(stop);
            }
        }
        finally
        {
            Leaders.Stop();
            if (Writes.CloseAsync() is { IsCompleted: false } writing)
                await writing.WithinAsync(StopTimeout, time, CancellationToken.None);
            lanes.Close();
            tunnels.CloseIdle();
        }
    }

    private uint NextSeed() => unchecked(Interlocked.Increment(ref _sessions) * 2_654_435_761) >> 8;
}
