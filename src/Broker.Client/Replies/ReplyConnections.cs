using System.Collections.Concurrent;
using Broker.Client.Administration;
using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Replies;

namespace Broker.Client.Replies;

/// <summary>
/// Sends replies through any broker, each on a connection that nothing else is using. A broker serves the admin
/// requests of a connection one at a time, so a reply that waits for a leader would delay all others. Thread-safe.
/// </summary>
internal sealed class ReplyConnections(BrokerClient client) : IAsyncDisposable
{
    private const int MaxInFlight = 32;

    /// <summary>Doubles with each attempt. A broker that hangs must not use up the requester's timeout.</summary>
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _free = new(MaxInFlight);
    private readonly ConcurrentStack<Lane> _idle = [];
    private readonly ConcurrentBag<Lane> _all = [];

    /// <summary>Whether a later attempt may succeed. During an upgrade, only some brokers serve replies.</summary>
    public static bool IsTransient(Exception error) => Retriable.Is(error) || AdminOperations.IsTransient(error)
        || error is RequestException { Code: ErrorCode.UnsupportedVersion };

    /// <summary>Retries transient errors for up to the client's operation timeout.</summary>
    public async Task SendAsync(SendReplyRequest reply, CancellationToken token)
    {
        await _free.WaitAsync(token).ConfigureAwait(false);
        if (!_idle.TryPop(out Lane? lane))
            _all.Add(lane = new(client.MetadataCache.CreatePool()));
        try
        {
            await SendAsync(lane, reply, token).ConfigureAwait(false);
        }
        finally
        {
            _idle.Push(lane);
            _free.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        while (_all.TryTake(out Lane? lane))
            await lane.Connections.DisposeAsync().ConfigureAwait(false);
    }

    private async Task SendAsync(Lane lane, SendReplyRequest reply, CancellationToken token)
    {
        (ClientOptions options, MetadataCache metadata) = (client.Options, client.MetadataCache);
        string failed = $"the reply to '{reply.ReplyTo}' can't be sent";
        Backoff backoff = new(options);
        long deadline = Deadlines.After(options, options.OperationTimeout);
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                if (attempt > 0 || metadata.Current.Brokers.Count == 0)
                    await metadata.RefreshAsync(token).ConfigureAwait(false);
                BrokerConnection connection =
                    await lane.Connections.GetAnyAsync(lane.BrokerOf(metadata.Current), token).ConfigureAwait(false);
                TimeSpan timeout =
                    new(Math.Min(FirstTimeout.Ticks << Math.Min(attempt, 10), options.RequestTimeout.Ticks));
                _ = await client.Admin.Operations
                        .SendAsync(connection, ReplyOperations.Send, reply, failed, timeout, token)
                        .ConfigureAwait(false)
                    ?? throw ApacheKafka.OrOlder(failed, "replies need brokers of release 1.3.0; upgrade them");
                return;
            }
            catch (Exception e) when (IsTransient(e) && !Deadlines.HasPassed(options, deadline))
            {
                lane.Choice++;
                await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
            }
        }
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
