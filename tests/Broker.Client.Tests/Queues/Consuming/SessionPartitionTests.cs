using Broker.Client.Queues.Consuming;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Client.Tests.Queues.Consuming;

public sealed class SessionPartitionTests
{
    private readonly SessionPartition _partition =
        new(new(ClientOptions.For("localhost:1"), new() { GroupId = "g" }), default, new("t", 0));

    [Fact]
    public void Acknowledgements_in_any_order_become_ascending_ranges()
    {
        foreach (int offset in (int[])[5, 1, 0, 3, 2])
            Hold(offset).Acknowledge(offset == 3 ? AckType.Reject : AckType.Accept);

        var request = ShareRequests.Acknowledge(_partition.State, 1, [_partition.TakeUnsent(false)], false);

        var ranges = request.Topics.Single().Partitions.Single().AcknowledgementBatches;
        Assert.Equal(
            ["0-2:1", "3-3:3", "5-5:1"], ranges.Select(r => $"{r.FirstOffset}-{r.LastOffset}:{r.AcknowledgeTypes[0]}"));
    }

    [Fact]
    public void An_expired_lock_does_not_fail_the_rest_of_its_batch()
    {
        RecordLock[] locks = [Hold(0, expiresAt: 1), Hold(1, expiresAt: 2)];
        Array.ForEach(locks, each => each.Acknowledge(AckType.Accept));

        while (_partition.TakeUnsent(false) is [_, ..] sent)
            _partition.Apply(sent, sent.Contains(locks[0]) ? ErrorCode.InvalidRecordState : ErrorCode.None, null, null);

        Assert.Equal([AckResult.LockLost, AckResult.Confirmed], locks.Select(each => each.Result));
        Assert.Empty(_partition.Held);
    }

    [Theory]
    [InlineData(AckType.Release, null)]
    [InlineData(AckType.Accept, AckResult.LockLost)]
    public void A_redelivery_that_overtakes_a_confirmation_survives_only_a_release(AckType type, AckResult? expected)
    {
        Hold(0).Acknowledge(type);
        List<RecordLock> request = _partition.TakeUnsent(false);
        RecordLock again = Hold(0);

        _partition.Apply(request, ErrorCode.None, null, null);

        Assert.Equal(expected, again.Result);
    }

    [Fact]
    public void A_leader_change_leaves_only_sent_acknowledgements_in_doubt()
    {
        (RecordLock sent, RecordLock unsent) = (Hold(0), Hold(1));
        sent.Acknowledge(AckType.Accept);
        List<RecordLock> request = _partition.TakeUnsent(false);
        unsent.Acknowledge(AckType.Accept);

        _partition.LoseLocks();
        _partition.Apply(request, ErrorCode.NotLeaderOrFollower, null, null);

        Assert.Equal((AckResult.Unknown, AckResult.LockLost), (sent.Result!.Value, unsent.Result!.Value));
    }

    [Fact]
    public void Only_acquired_records_are_returned_and_acquired_offsets_without_one_are_gaps()
    {
        using RecordBatchBuilder builder = new(default);
        for (int i = 0; i < 3; i++)
            builder.Append(0, null, new byte[1], null);
        byte[] batch = builder.Build(new(-1), -1, -1, false).ToArray();
        batch[sizeof(long) - 1] = 10;
        ShareFetchResponse.PartitionData data = new() { Records = new(batch.AsMemory()) };
        data.AcquiredRecords.Add(new() { FirstOffset = 7, LastOffset = 10 });
        data.AcquiredRecords.Add(new() { FirstOffset = 12, LastOffset = 20 });

        var locks = AcquiredRecords.Read(_partition, data, (in _, _, _) => "record").Locks;

        Assert.Equal(["7-9 ", "10-10 record", "12-12 record"], locks.Select(r => $"{r.First}-{r.Last} {r.Record}"));
    }

    private RecordLock Hold(long offset, long expiresAt = 0)
    {
        RecordLock held = new(_partition, offset, offset) { Record = offset, IsRead = true, ExpiresAt = expiresAt };
        _partition.Add(held);
        return held;
    }
}
