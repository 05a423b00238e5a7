using System.Collections.Concurrent;
using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Client.Administration;

/// <summary>
/// Runs idempotent operations on any broker, each on a connection that nothing else is using. A broker serves a
/// connection's admin requests one at a time, so a slow one would delay all later requests. Thread-safe.
/// </summary>
internal sealed class SeparateConnections(ClientOptions options, MetadataCache metadata, AdminOperations operations)
    : IAsyncDisposable
{
    private const int MaxInFlight = 32;

    private readonly SemaphoreSlim _free = new(MaxInFlight);
    private readonly ConcurrentStack<Lane> _idle = [];
    private readonly ConcurrentBag<Lane> _all = [];

    /// <summary>It doubles with each attempt, up to the client's request timeout.</summary>
    public TimeSpan FirstTimeout { get; init; } = options.RequestTimeout;

    public static bool IsTransient(Exception error) => AdminOperations.IsTransient(error)
        || (Retriable.Is(error) && error is not RequestException { Code: ErrorCode.UnknownTopicOrPartition });

    /// <summary>Retries transient errors for up to the client's operation timeout.</summary>
    public async Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string failed, CancellationToken token)
        where TRequest : class
        where TResponse : class
    {
        await _free.WaitAsync(token).ConfigureAwait(false);
        if (!_idle.TryPop(out Lane? lane))
            _all.Add(lane = new(metadata.CreatePool()));
        try
        {
            Backoff backoff = new(options);
            long deadline = Deadlines.After(options, options.OperationTimeout);
            for (int attempt = 0; ; attempt++, lane.Choice++)
            {
                if (attempt > 0 || metadata.Current.Brokers.Count == 0)
                    await metadata.RefreshThroughOutageAsync(deadline, token).ConfigureAwait(false);
                try
                {
                    return await SendAsync(lane, attempt).ConfigureAwait(false) ?? throw ApacheKafka.Lacks(failed);
                }
                catch (Exception e) when (IsTransient(e) && !Deadlines.HasPassed(options, deadline))
                {
                    options.ReportWait("the cluster", e.Message);
                    await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            _idle.Push(lane);
            _free.Release();
        }

        async Task<TResponse?> SendAsync(Lane through, int attempt)
        {
            BrokerConnection connection =
                await through.Connections.GetAnyAsync(through.BrokerOf(metadata.Current), token).ConfigureAwait(false);
            TimeSpan timeout = TimeSpan.FromSeconds(
                Math.Min(FirstTimeout.TotalSeconds * Math.Pow(2, attempt), options.RequestTimeout.TotalSeconds));
            return await operations.SendAsync(connection, operation, request, failed, timeout, token, timeout * 0.8)
                .ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        while (_all.TryTake(out Lane? lane))
            await lane.Connections.DisposeAsync().ConfigureAwait(false);
    }

    private sealed record Lane(ConnectionPool Connections)
    {
        /// <summary>Selects the broker, and advances after a failure.</summary>
        public uint Choice { get; set; } = (uint)Random.Shared.Next();

        public HostAndPort BrokerOf(ClusterSnapshot cluster) => cluster.Brokers.Values is [_, ..] brokers
            ? brokers[(int)(Choice % brokers.Length)]
            : throw new UnreachableException("no broker is running");
    }
}
