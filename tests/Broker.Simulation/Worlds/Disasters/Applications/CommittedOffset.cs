using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>An offset of the group that has a client's name.</summary>
/// <param name="Epoch">The leader epoch of the last record that was read, or -1.</param>
internal readonly record struct CommittedOffset(long Offset, int Epoch)
{
    /// <summary>Waits for open transactions. Null if the group has no offset.</summary>
    public static async Task<CommittedOffset?> FetchAsync(Router router, TopicPartition partition)
    {
        var request = new OffsetFetchRequest { GroupId = router.Name, RequireStable = true };
        request.Topics!.Add(new() { Name = partition.Topic, PartitionIndexes = { partition.Partition } });
        OffsetFetchResponse.OffsetFetchResponsePartition? found = null;
        ErrorCode error = await router.RetryAsync(async () => await router.ToGroupAsync(request, 7) switch
        {
            { ErrorCode: ErrorCode.None } response => (found = response.Topics[0].Partitions[0]).ErrorCode,
            var failed => failed?.ErrorCode,
        });
        if (error != ErrorCode.None)
            router.Process.Complain($"OffsetFetch fails with {error}");
        return found?.CommittedOffset >= 0 ? new(found.CommittedOffset, found.CommittedLeaderEpoch) : null;
    }

    public async Task CommitAsync(Router router, TopicPartition partition)
    {
        var request = new OffsetCommitRequest { GroupId = router.Name };
        OffsetCommitRequest.OffsetCommitRequestTopic topic = request.Topics.Add();
        topic.Name = partition.Topic;
        topic.Partitions.Add(
            new() { PartitionIndex = partition.Partition, CommittedOffset = Offset, CommittedLeaderEpoch = Epoch });
        ErrorCode error = await router.RetryAsync(
            async () => (await router.ToGroupAsync(request, 7))?.Topics[0].Partitions[0].ErrorCode);
        if (error != ErrorCode.None)
            router.Process.Complain($"OffsetCommit fails with {error}");
    }
}
