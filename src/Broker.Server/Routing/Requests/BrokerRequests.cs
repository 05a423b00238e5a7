using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Coordination;
using Broker.Server.Network.Tunnels;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Routing.Requests;

/// <summary>
/// Sends a Kafka request to a broker on behalf of a caller, for the steps of an admin operation that belong to a leader
/// or coordinator. The receiver checks the caller's ACLs unless <see cref="CallContext.IsAuthorized"/> is set.
/// Thread-safe.
/// </summary>
/// <remarks>
/// <see cref="ToCoordinatorAsync"/> ignores the caller's cancellation, and throws if there is no response. The
/// <c>Try</c> methods can be cancelled, and return such a failure.
/// </remarks>
internal sealed class BrokerRequests(LeaderCalls leaders, TunnelPool tunnels, InternalTopic groupLog)
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Retries an idempotent request until the caller's timeout, while its error is retriable.</summary>
    /// <returns>The last response of the group's coordinator, which may hold an error.</returns>
    /// <exception cref="AdminException">No coordinator responded.</exception>
    public async Task<TResponse> ToCoordinatorAsync<TResponse>(
        CallContext caller,
        string group,
        IRequestFor<TResponse> request,
        short version,
        Func<TResponse, ErrorCode> errorOf)
        where TResponse : class, IResponse, new() =>
        (await TryCoordinatorAsync(Uncancelled(caller), group, request, version, errorOf)).OrThrow();

    /// <summary>Sends an idempotent request, and repeats it only if a reused tunnel was broken.</summary>
    /// <param name="isObsolete">Polled during the wait. True abandons the request.</param>
    public async Task<BrokerReply<TResponse>> TryBrokerAsync<TResponse>(
        CallContext caller, BrokerId broker, IRequestFor<TResponse> request, short version, Func<bool> isObsolete)
        where TResponse : class, IResponse, new()
    {
        while (true)
        {
            if (await AttemptAsync(caller, broker, request, version, isObsolete) is { WasStale: false } reply)
                return reply;
        }
    }

    public async Task<BrokerReply<TResponse>> TryLeaderAsync<TResponse>(
        CallContext caller,
        PartitionId partition,
        IRequestFor<TResponse> request,
        short version,
        Func<TResponse, ErrorCode> errorOf)
        where TResponse : class, IResponse, new()
    {
        (bool isUncertain, bool isRetriable) = (false, false);
        return await leaders.Retries(caller.Timeout).RunAsync(TryOnceAsync, _ => isRetriable);

        // Each attempt gets the whole timeout. A short last attempt would replace the real error with a timeout.
        async Task<BrokerReply<TResponse>> TryOnceAsync()
        {
            isRetriable = false;
            if (leaders.Cluster.Image.FindTopic(partition.Topic) is not { } topic)
                return new(BrokerId.None, null, ErrorCode.UnknownTopicOrPartition, "The topic was deleted.");
            BrokerId leader = LeaderOf(partition);
            BrokerReply<TResponse> reply =
                await AttemptAsync(caller, leader, request, version, () => LeaderOf(partition) != leader);
            if (reply.IsRefused)
                return reply with { Error = ErrorCode.LeaderNotAvailable, IsUncertain = isUncertain };
            var result = new PartResult(-1, reply.Response is { } got ? errorOf(got) : ErrorCode.LeaderNotAvailable);
            isUncertain |= reply.IsUncertain || result.IsUncertain || result.Error == ErrorCode.CoordinatorNotAvailable;
            isRetriable = result.IsRetriable;
            string? why = reply.Response is null ? $"{topic.Name}-{partition.Index} has no reachable leader." : null;
            return new(leader, reply.Response, result.Error, why) { IsUncertain = isUncertain };
        }
    }

    public async Task<BrokerReply<TResponse>> TryCoordinatorAsync<TResponse>(
        CallContext caller,
        string group,
        IRequestFor<TResponse> request,
        short version,
        Func<TResponse, ErrorCode> errorOf)
        where TResponse : class, IResponse, new()
    {
        (PartitionId? partition, string? reason) =
            await leaders.FindCoordinatorAsync(groupLog, group, caller.Timeout).OrCancelledAsync(caller.Cancellation);
        BrokerReply<TResponse> reply = partition is { } found
            ? await TryLeaderAsync(caller, found, request, version, errorOf)
            : new(BrokerId.None, null, default, reason);
        return reply.Response is null ? reply with { Error = ErrorCode.CoordinatorNotAvailable } : reply;
    }

    private static CallContext Uncancelled(in CallContext caller) => caller with { Cancellation = default };

    private BrokerId LeaderOf(PartitionId partition) => leaders.Cluster.Image.FindTopic(partition.Topic) is { } topic
        ? leaders.Cluster.LeaderOf(topic, partition.Index).Leader
        : BrokerId.None;

    private async Task<BrokerReply<TResponse>> AttemptAsync<TResponse>(
        CallContext caller, BrokerId broker, IRequestFor<TResponse> request, short version, Func<bool> isObsolete)
        where TResponse : class, IResponse, new()
    {
        caller.Cancellation.ThrowIfCancellationRequested();
        if (!leaders.Cluster.Image.Brokers.TryGetValue(broker, out BrokerRegistration? registration))
            return new(broker, null, ErrorCode.BrokerNotAvailable, $"Broker {broker} is not registered.");

        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(caller.Cancellation);
        try
        {
            Task<TResponse> sending = tunnels.SendAsync(registration, caller, request, version, abandon.Token);
            while (!await sending.WithinAsync(WatchInterval, leaders.Deadlines.Time, CancellationToken.None))
            {
                if (isObsolete() || leaders.Stopping.IsCancellationRequested)
                    abandon.Cancel();
            }

            return new(broker, await sending, ErrorCode.None, null);
        }
        catch (TunnelException e) when (e.InnerException is LoginRequiredException)
        {
            return new(broker, null, ErrorCode.BrokerNotAvailable, e.Message) { IsRefused = true };
        }
        catch (TunnelException e)
        {
            caller.Cancellation.ThrowIfCancellationRequested();
            string cause = e.InnerException is OperationCanceledException ? "it did not respond." : e.Message;
            return new(broker, null, ErrorCode.BrokerNotAvailable, $"Broker {broker} is unreachable: {cause}")
            {
                IsUncertain = e.WasSent,
                WasStale = e.WasStale,
            };
        }
    }
}

/// <param name="Response">Null if there was none.</param>
/// <param name="Error">Why there was no response, or the error of a leader's or coordinator's response.</param>
internal sealed record BrokerReply<TResponse>(BrokerId Broker, TResponse? Response, ErrorCode Error, string? Message)
    where TResponse : class
{
    /// <summary>An attempt may have taken effect without reporting success.</summary>
    public bool IsUncertain { get; init; }

    /// <summary>The broker does not accept this caller, so a retry cannot help.</summary>
    public bool IsRefused { get; init; }

    /// <inheritdoc cref="TunnelException.WasStale"/>
    public bool WasStale { get; init; }

    /// <summary>The response, which may hold an error.</summary>
    public TResponse OrThrow() => Response ?? throw new AdminException(Error, Message);
}
