using Broker.Protocol;
using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging.Sources;

/// <summary>A queue, or a durable or shared subscription. A share group has its state.</summary>
/// <param name="selector">Records that do not match it stay for other consumers.</param>
internal sealed class QueueSource(ICallerSession caller, Destination topic, string group, string? selector)
    : MessageSource
{
    public override async Task<Page> FetchAsync(FetchOptions options, CancellationToken stop)
    {
        options = options with { Selector = selector };
        FetchResult result = await CallAsync(() => caller.ReceiveAsync(topic, group, options, stop));
        RouteError? partial = result is { Records: [], Unavailable: [var partition, ..] }
            ? new(ErrorCode.LeaderNotAvailable, $"Partition {partition} has no reachable leader.")
            : null;
        return new(result.Records, result.Records.Count == 0, result.Error ?? partial);
    }

    public override Task<RouteError?[]> SettleAsync(List<Delivery> deliveries, Settlement settlement) =>
        Serial.Outside(() => caller.AcknowledgeAsync(group, deliveries.ConvertAll(each => each.Receipt), settlement));

    public override Task<RouteError?> AttachAsync(CancellationToken stop) =>
        Serial.Outside(() => caller.AttachAsync(topic, group));

    public override Task DetachAsync() => Serial.Outside(() => caller.DetachAsync(topic, group));

    public override int FailuresOf(IncomingRecord record) => record.DeliveryCount - 1;
}
