using Broker.Model;
using Broker.Protocol;
using Broker.Server.Queues;
using Broker.Server.Routing.Operations;
using Broker.Server.Services.Queues;

namespace Broker.Server.Routing.Calls;

/// <summary>Counts the records and consumers of the share-partitions that this broker leads.</summary>
internal sealed class LocalCounts(ShareReplicas replicas, ConsumerLeaders consumers, TimeProvider time)
{
    private const int MaxMarkerPauseMs = 256;
    private const int MaxLetterPauseMs = 1024;

    public async ValueTask<RoutedResult> CountAsync(CountCall call)
    {
        var parts = new PartResult[call.Partitions.Length];
        for (int i = 0; i < parts.Length; i++)
            parts[i] = await CountAsync(call, call.Partitions[i].Partition);
        return new(parts);
    }

    public RoutedResult Detach(DetachCall call)
    {
        foreach (ReadPosition each in call.Partitions)
        {
            if (Find(new(call.Topic, each.Partition), call.Group, out _) is { } share)
                consumers.Of(share).Leave(NamedHolders.ConsumerOf(call.Holder.ToString()));
        }

        return RoutedResult.Of(call, ErrorCode.None);
    }

    private async ValueTask<QueueResult> CountAsync(CountCall call, int index)
    {
        if (Find(new(call.Topic, index), call.Group, out ErrorCode error) is not { } share)
            return new(index, error);
        long end = share.Partition.HighWatermark.Value;
        for (int ms = 1; call.AwaitsPending && IsPending(ms); ms *= 2)
            await Task.Delay(TimeSpan.FromMilliseconds(ms), time);
        (long records, long bytes) = await BacklogTrimmer.CountAsync(share);
        return share.IsClosed
            ? new(index, ErrorCode.NotLeaderOrFollower)
            : new(index, ErrorCode.None) { Counts = new(records, bytes, consumers.Of(share).Count()) };

        bool IsPending(int ms) => (share.Limit < end && ms <= MaxMarkerPauseMs)
            || (ms <= MaxLetterPauseMs && share.Describe() is { PendingDeadLetters: > 0, DeadLetterError: null });
    }

    private SharePartition? Find(PartitionId id, string group, out ErrorCode error)
    {
        SharePartition? share = null;
        error = replicas.Find(id)?.Find(group, create: false, out share) ?? ErrorCode.NotLeaderOrFollower;
        return share;
    }
}
