using Broker.Replication;
using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging.Sources;

/// <summary>Shows the unfinished messages of a queue that are due, without locking them.</summary>
internal sealed class BrowseSource(ICallerSession caller, Destination queue, string group, TimeProvider time)
    : MessageSource
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private ReadPosition[] _positions = Rotate([], queue.Partitions);
    private bool _isCaughtUp;

    public override async Task<Page> FetchAsync(FetchOptions options, CancellationToken stop)
    {
        if (_isCaughtUp && options.Wait > TimeSpan.Zero)
            await Waiting.FirstAsync(Task.Delay(PollInterval, time, stop));

        FetchResult result = await CallAsync(() => caller.BrowseAsync(queue, group, _positions, options));
        (_positions, _isCaughtUp) = (Rotate(_positions, result.Partitions), result.IsCaughtUp);
        _isCaughtUp |= result.Records.Count == 0 && result.Unavailable.Count > 0;
        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        return new(
            [.. result.Records.Where(each => Schedule.Of(each) is var (due, expiry) && due <= now && now < expiry)],
            _isCaughtUp);
    }

    /// <summary>Goes back to records that could not be sent.</summary>
    public override Task<RouteError?[]> SettleAsync(List<Delivery> deliveries, Settlement settlement)
    {
        foreach (Delivery unsent in deliveries.Where(each => each is { WasSent: false, Outcome: Settlement.Return }))
        {
            ref ReadPosition position =
                ref _positions[Array.FindIndex(_positions, each => each.Partition == unsent.Receipt.Partition)];
            (position.Offset, _isCaughtUp) = (Math.Min(position.Offset, unsent.Receipt.Offset), false);
        }

        return base.SettleAsync(deliveries, settlement);
    }
}
