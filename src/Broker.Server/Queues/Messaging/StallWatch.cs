using Broker.Metadata;

namespace Broker.Server.Queues.Messaging;

/// <summary>
/// Times a consumer's oldest unsettled message. The time starts only when a message becomes the oldest, so a large
/// prefetch of slow jobs is no stall. It has no timer while the consumer holds nothing. Not thread-safe.
/// </summary>
internal sealed class StallWatch(
    ClientContext client, ConsumerSpec spec, UnsettledMessages unsettled, Func<int> outstanding, Action<string> evict)
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private bool _isWatching;

    public void OnSent()
    {
        if (!_isWatching)
            client.Guard(WatchAsync());
    }

    private async Task WatchAsync()
    {
        _isWatching = true;
        await Task.Delay(Tick, client.Time);
        while (unsettled.FindAll(static each => each.IsOutstanding).MinBy(static each => each.Sequence) is { } oldest)
        {
            if (await WatchAsync(oldest) is { } reason)
            {
                evict(reason);
                return;
            }
        }

        _isWatching = false;
    }

    /// <returns>Null once the message is settled, or else the reason for an eviction.</returns>
    private async Task<string?> WatchAsync(Delivery oldest)
    {
        StalledConsumers stalls = client.Consumers.Stalls;
        string? exactId = spec.Destination.Kind.IsInMemory ? TransientIds.Of(spec.Destination.Id) : null;
        StalledConsumers.Stall stall = stalls.Begin(spec.Group!, client.Caller, exactId);
        try
        {
            string? reason = null;
            while (oldest.IsOutstanding && (reason = stalls.Check(stall, outstanding(), spec)) is null)
                await Task.Delay(Tick, client.Time);
            return reason;
        }
        finally
        {
            stalls.End(stall);
        }
    }
}
