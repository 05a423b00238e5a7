using Broker.Protocol;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Operations;
using Broker.Server.Routing.Reading;
using Broker.Server.Routing.Transient;

namespace Broker.Server.Messaging.Sources;

/// <summary>A queue in the memory of this or another broker.</summary>
/// <param name="receive">How the consumer takes messages.</param>
internal sealed class TransientSource(TransientClient queue, TransientAction receive, TimeProvider time) : MessageSource
{
    private static readonly TimeSpan MemoryPause = TimeSpan.FromMilliseconds(50);

    public override async Task<RouteError?> AttachAsync(CancellationToken stop) =>
        (await Serial.Outside(() => queue.CallAsync(receive, stop: stop))).Result.Failure;

    public override async Task<Page> FetchAsync(FetchOptions options, CancellationToken stop)
    {
        while (options.Memory is { IsFull: true } && !stop.IsCancellationRequested)
            await Task.Delay(MemoryPause, time, CancellationToken.None);
        PollLimits limits = new(options.MaxRecords, options.MaxBytes, options.Wait);
        (QueueResult result, List<IncomingRecord> records) =
            await Serial.Outside(() => queue.CallAsync(receive, limits, stop: stop));
        if (result.Error is not (ErrorCode.LeaderNotAvailable or ErrorCode.RequestTimedOut))
            MessagingException.ThrowIf(result.Failure);
        return new(records, records.Count == 0);
    }

    public override async Task<RouteError?[]> SettleAsync(List<Delivery> deliveries, Settlement settlement)
    {
        List<Acknowledgement> outcomes =
            deliveries.ConvertAll(each => Acknowledger.Of(each.Receipt.Offset, each.Receipt.Offset, settlement));
        (QueueResult result, _) =
            await Serial.Outside(() => queue.CallAsync(TransientAction.Settle, default, outcomes));
        return [.. Enumerable.Repeat(result.Failure, deliveries.Count)];
    }

    public override Task DetachAsync() => Serial.Outside(() => queue.CallAsync(TransientAction.Detach));

    public override void Close() => Serial.Outside(queue.Release);
}
