using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>A share consumer that accepts every job. It begins a new session after any error.</summary>
/// <param name="router">Has the name of the share group.</param>
internal sealed class Worker(Router router, MessageLedger ledger, TopicPartition partition, TopicId topic) : IReceiver
{
    private const string MemberId = "worker";
    private const sbyte Accept = 1;

    private int _epoch;
    private List<ShareFetchResponse.AcquiredRange> _held = [];

    public TopicPartition Partition => partition;

    public HashSet<string> Received { get; } = [];

    public async Task RunAsync()
    {
        while (true)
        {
            if (await router.RetryAsync(FetchAsync) is not ErrorCode.None and var error)
                router.Process.Note($"a share fetch fails with {error}");
            await router.Process.PauseAsync(150);
        }
    }

    public override string ToString() => $"the worker of {partition}, with {router.Obstacle ?? "no error"}";

    private async Task<ErrorCode?> FetchAsync()
    {
        if (_epoch == 0)
        {
            ShareGroupHeartbeatRequest join =
                new() { GroupId = router.Name, MemberId = MemberId, SubscribedTopicNames = [partition.Topic] };
            if ((await router.ToGroupAsync(join, 1))?.ErrorCode is not ErrorCode.None and var refused)
                return refused;
        }

        ShareFetchResponse? response = await router.ToLeaderAsync(partition, NewFetch, 2);
        ShareFetchResponse.PartitionData data = response?.Responses.FirstOrDefault()?.Partitions[0] ?? new();
        ErrorCode? error = response?.ErrorCode == ErrorCode.None ? data.ErrorCode : response?.ErrorCode;
        (_epoch, _held) = error == ErrorCode.None ? (_epoch + 1, data.AcquiredRecords.ToList()) : (0, []);
        foreach ((long offset, string key) in FetchedRecords.Of(data.Records.Memory, 0, null).Records)
        {
            ledger.Read(partition, offset, key, isCommitted: false);
            if (_held.Exists(range => range.FirstOffset <= offset && offset <= range.LastOffset))
                Received.Add(key);
        }

        return error;
    }

    private ShareFetchRequest NewFetch()
    {
        var wanted = new ShareFetchRequest.FetchPartition { PartitionIndex = partition.Partition };
        foreach (ShareFetchResponse.AcquiredRange range in _held)
        {
            wanted.AcknowledgementBatches.Add(new()
            {
                FirstOffset = range.FirstOffset,
                LastOffset = range.LastOffset,
                AcknowledgeTypes = { Accept },
            });
        }

        return new ShareFetchRequest
        {
            GroupId = router.Name,
            MemberId = MemberId,
            ShareSessionEpoch = _epoch,
            MinBytes = 1,
            MaxRecords = 50,
            BatchSize = 50,
            Topics = { new() { TopicId = topic, Partitions = { wanted } } },
        };
    }
}
