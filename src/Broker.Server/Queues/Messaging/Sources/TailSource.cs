using Broker.Protocol;
using Broker.Server.Routing;
using Broker.Server.Services;

namespace Broker.Server.Queues.Messaging.Sources;

/// <summary>
/// A non-durable subscription: it reads a topic from the end that it had when it opened, and stores nothing in the
/// cluster. Of delayed and released records it keeps only the offsets, and reads them again when they are due.
/// </summary>
internal sealed class TailSource(ICallerSession caller, Destination topic, ReadPosition[] positions, TimeProvider time)
    : MessageSource
{
    public const int MaxPostponed = 10_000;
    public const int DeliveryLimit = 5;

    private const int RetryMs = 1000;

    private readonly SortedDictionary<(int Partition, long Offset), (long Due, int Failures)> _postponed = [];
    private ReadPosition[] _positions = positions;
    private long _nextDue = long.MaxValue;

    public override int Postponed => _postponed.Count;

    public override bool RedeliversLocally => true;

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    public static async Task<MessageSource> OpenAsync(ICallerSession caller, Destination topic, TimeProvider time)
    {
        Routed<ReadPosition[]> ends = await Serial.Outside(() => caller.FindOffsetsAsync(topic, ReadPosition.Latest));
        return new TailSource(caller, topic, ends.OrThrow(), time);
    }

    public override async Task<Page> FetchAsync(FetchOptions options, CancellationToken stop)
    {
        long now = Now;
        if (_nextDue <= now)
            return new(await ReadAgainAsync(options, now), false);
        if (_postponed.Count >= MaxPostponed)
        {
            throw new AdminException(
                ErrorCode.PolicyViolation,
                $"A non-durable subscription holds at most {MaxPostponed} delayed messages. Use a durable one.");
        }

        if (_nextDue - now < options.Wait.TotalMilliseconds)
            options = options with { Wait = TimeSpan.FromMilliseconds(_nextDue - now) };
        FetchResult result = await CallAsync(() => caller.ReadAsync(topic, _positions, options, stop));
        _positions = Rotate(_positions, result.Partitions);
        now = Now;
        List<IncomingRecord> records = [];
        foreach (IncomingRecord record in result.Records)
        {
            (long due, long expiry) = Schedule.Of(record);
            if (due > now && due < expiry)
                Postpone((record.Partition, record.Offset), due, 0);
            else if (due <= now && now < expiry)
                records.Add(record);
        }

        return new(records, result.IsCaughtUp || (result.Records.Count == 0 && result.Unavailable.Count > 0));
    }

    public override Task<RouteError?[]> SettleAsync(List<Delivery> deliveries, Settlement settlement)
    {
        foreach (Delivery delivery in settlement is Settlement.Release or Settlement.Return ? deliveries : [])
        {
            int failures = delivery.Failures + (settlement == Settlement.Release ? 1 : 0);
            if (failures < DeliveryLimit)
                Postpone((delivery.Receipt.Partition, delivery.Receipt.Offset), 0, failures);
        }

        return base.SettleAsync(deliveries, settlement);
    }

    private void Postpone((int, long) record, long due, int failures)
    {
        _postponed[record] = (due, failures);
        _nextDue = Math.Min(_nextDue, due);
    }

    private async Task<List<IncomingRecord>> ReadAgainAsync(FetchOptions options, long now)
    {
        (int partition, long first) = _postponed.First(each => each.Value.Due <= now).Key;
        ReadPosition[] position = [new(partition, first)];
        FetchResult result = await CallAsync(
            () => caller.ReadAsync(topic, position, options with { Wait = TimeSpan.Zero }, CancellationToken.None));
        List<IncomingRecord> records = [];
        foreach (IncomingRecord record in result.Records)
        {
            if (_postponed.TryGetValue((partition, record.Offset), out var state) && state.Due <= now
                && _postponed.Remove((partition, record.Offset)) && now < Schedule.Of(record).ExpiresAt)
            {
                records.Add(record with { DeliveryCount = state.Failures });
            }
        }

        // A record that was not returned has been deleted, unless the read did not get past it.
        if (_postponed.Remove((partition, first), out var missing) && position[0].Offset <= first)
            _postponed[(partition, first)] = (now + RetryMs, missing.Failures);
        _nextDue = _postponed.Count == 0 ? long.MaxValue : _postponed.Values.Min(each => each.Due);
        return records;
    }
}
