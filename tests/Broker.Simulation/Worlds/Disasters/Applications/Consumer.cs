using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>
/// A consumer of one partition with <c>auto.offset.reset=latest</c>. If its router knows leader epochs, it validates
/// its position with each new leader (KIP-320).
/// </summary>
internal sealed class Consumer(Router router, MessageLedger ledger, TopicPartition partition) : IReceiver
{
    private const long Latest = -1;

    private CommittedOffset _position = new(0, -1);
    private int _validatedIn = -1;
    private string _lastJump = "";

    public TopicPartition Partition => partition;

    public HashSet<string> Received { get; } = [];

    public bool ReadsCommitted { get; init; }

    /// <summary>It commits its position, and at times restarts from the committed one.</summary>
    public bool HasGroup { get; init; }

    /// <summary>That of the last response.</summary>
    public long HighWatermark { get; private set; }

    /// <inheritdoc cref="HighWatermark"/>
    public long StableOffset { get; private set; }

    public long Position => _position.Offset;

    public async Task RunAsync()
    {
        while (true)
        {
            await PollAsync();

            // After an outage, the producers are often back first.
            bool wasInterrupted = router.HasRetried;
            await router.Process.PauseAsync(wasInterrupted ? 1000 : 150);
            if (HasGroup && router.Process.Queue.Chance(wasInterrupted ? 0.5 : 0.05))
                await RestartAsync();
            else if (HasGroup)
                await _position.CommitAsync(router, partition);
        }
    }

    /// <summary>Fetches once, and returns the records.</summary>
    public async Task<List<(long Offset, string Key)>> PollAsync()
    {
        FetchResponse.PartitionData? data = null;
        ErrorCode error = await router.RetryAsync(async () =>
            (data = (await router.ToLeaderAsync(partition, NewFetch, 11))?.Responses[0].Partitions[0])?.ErrorCode);

        // The response of a new leader is discarded, because a stock client would have validated first.
        if (_position.Epoch >= 0 && _validatedIn != router.EpochOf(partition))
            await ValidateAsync();
        else if (error == ErrorCode.OffsetOutOfRange)
            await ResetAsync("its offset is out of range");
        else if (error != ErrorCode.None)
            router.Process.Complain($"a fetch from {partition}@{Position} fails with {error}");
        else
            return Take(data!);
        return [];
    }

    public override string ToString() =>
        $"{router.Name} at {partition}@{Position}{_lastJump}{(router.Obstacle is { } why ? $", with {why}" : "")}";

    private FetchRequest NewFetch()
    {
        var request = new FetchRequest { MaxBytes = 1 << 20, IsolationLevel = (sbyte)(ReadsCommitted ? 1 : 0) };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        topic.Topic = partition.Topic;
        FetchRequest.FetchPartition wanted = topic.Partitions.Add();
        (wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes) = (partition.Partition, Position, 1 << 20);
        wanted.CurrentLeaderEpoch = router.EpochOf(partition);
        return request;
    }

    private List<(long Offset, string Key)> Take(FetchResponse.PartitionData data)
    {
        (HighWatermark, StableOffset) = (data.HighWatermark, data.LastStableOffset);
        var fetched = FetchedRecords.Of(data.Records.Memory, Position, data.AbortedTransactions);
        foreach ((long offset, string key) in fetched.Records)
        {
            Received.Add(key);
            ledger.Read(partition, offset, key, ReadsCommitted);
        }

        if (fetched.End is { } end)
            (_position, _validatedIn) = (router.KnowsEpochs ? end : end with { Epoch = -1 }, router.EpochOf(partition));
        return fetched.Records;
    }

    private async Task ValidateAsync()
    {
        OffsetForLeaderEpochResponse.EpochEndOffset? end = null;
        await router.RetryAsync(async () =>
            (end = (await router.ToLeaderAsync(partition, NewRequest, 4))?.Topics[0].Partitions[0])?.ErrorCode);
        _validatedIn = router.EpochOf(partition);
        if (end!.EndOffset < 0 || end.LeaderEpoch < 0)
            await ResetAsync($"the leader does not know epoch {_position.Epoch}");
        else if (end.EndOffset < Position)
            Jump(new(end.EndOffset, end.LeaderEpoch), "the log was truncated");

        OffsetForLeaderEpochRequest NewRequest()
        {
            var request = new OffsetForLeaderEpochRequest();
            var topic = request.Topics.Add();
            topic.Topic = partition.Topic;
            var wanted = topic.Partitions.Add();
            (wanted.Partition, wanted.LeaderEpoch) = (partition.Partition, _position.Epoch);
            wanted.CurrentLeaderEpoch = router.EpochOf(partition);
            return request;
        }
    }

    private async Task ResetAsync(string cause)
    {
        var request = new ListOffsetsRequest { IsolationLevel = (sbyte)(ReadsCommitted ? 1 : 0) };
        ListOffsetsRequest.ListOffsetsTopic topic = request.Topics.Add();
        topic.Name = partition.Topic;
        topic.Partitions.Add(new() { PartitionIndex = partition.Partition, Timestamp = Latest });
        ListOffsetsResponse.ListOffsetsPartitionResponse? found = null;
        await router.RetryAsync(async () =>
            (found = (await router.ToLeaderAsync(partition, () => request, 7))?.Topics[0].Partitions[0])?.ErrorCode);
        Jump(new(found!.Offset, -1), cause);
    }

    private async Task RestartAsync()
    {
        if (await CommittedOffset.FetchAsync(router, partition) is { } committed)
        {
            _validatedIn = -1;
            Jump(committed, "it has restarted");
        }
        else
        {
            ledger.CommitMissing(router);
        }
    }

    private void Jump(CommittedOffset to, string cause)
    {
        _lastJump = $", after it went from {Position} to {to.Offset} because {cause}";
        router.Process.Note($"goes from {partition}@{Position} to {to.Offset}, because {cause}");
        _position = to;
    }
}
