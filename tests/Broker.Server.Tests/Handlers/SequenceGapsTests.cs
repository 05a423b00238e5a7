using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Network.Frames;
using Broker.Server.Partitions;
using Xunit;

namespace Broker.Server.Tests.Handlers;

/// <summary>The cause of an error passes between two batches that a producer has in flight.</summary>
public sealed class SequenceGapsTests : IDisposable
{
    private const short Version = 9;
    private const int SentUnknowing = 4;

    private readonly HandlerBench _bench = new();
    private readonly FakePartition _partition;

    public SequenceGapsTests() => _partition = _bench.Partitions.Host(_bench.Cluster.AddTopic("orders", 1), 0);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task What_comes_behind_a_batch_that_nobody_took_for_want_of_a_leader_is_refused_likewise()
    {
        _partition.Outcome = null;
        for (int i = 0; i < 3; i++)
            await _bench.Session.BeginAsync(HandlerBench.FrameOf(Numbered(7, i), Version, i));

        // The last is judged before the first has said what became of it.
        _partition.Open[2].SetResult(new ProduceOutcome(PartitionFault.OutOfOrderSequence));
        _partition.Open[1].SetResult(new ProduceOutcome(PartitionFault.OutOfOrderSequence));
        _partition.Open[0].SetResult(new ProduceOutcome(PartitionFault.NotLeader));

        for (int i = 0; i < 3; i++)
        {
            ResponseFrame response = (await _bench.Session.NextAsync())!;
            Assert.Equal(ErrorCode.NotLeaderOrFollower, HandlerBench.Read<ProduceResponse>(response, Version, i)
                .Responses[0].PartitionResponses[0].ErrorCode);
            _bench.Session.Sent(response);
        }
    }

    [Theory]
    [InlineData(PartitionFault.NotEnoughReplicas)]
    [InlineData(PartitionFault.NotEnoughReplicasAfterAppend)]
    [InlineData(PartitionFault.Busy)]
    [InlineData(PartitionFault.TimedOut)]
    [InlineData(PartitionFault.Storage)]
    internal async Task The_batch_after_any_retriable_error_is_retriable_too(PartitionFault fault)
    {
        await AskAsync(fault, 7, 5);
        Assert.Equal(ErrorCode.NotEnoughReplicas, await AskAsync(PartitionFault.OutOfOrderSequence, 7, 6));
    }

    [Fact]
    public async Task The_batch_after_a_permanent_error_is_out_of_order()
    {
        await AskAsync(PartitionFault.BatchTooLarge, 7, 5);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await AskAsync(PartitionFault.OutOfOrderSequence, 7, 6));
    }

    [Theory]
    [InlineData(7, 5, 0)]
    [InlineData(7, 4, 0)]
    [InlineData(8, 6, 0)]
    [InlineData(7, 6, 1)]
    public async Task A_gap_that_the_refused_batch_does_not_explain_is_one(long producer, int sequence, short epoch)
    {
        await AskAsync(PartitionFault.NotLeader, 7, 5);
        Assert.Equal(
            ErrorCode.OutOfOrderSequenceNumber,
            await AskAsync(PartitionFault.OutOfOrderSequence, producer, sequence, epoch));
    }

    [Fact]
    public async Task What_a_producer_sends_when_it_must_have_heard_is_judged_for_itself()
    {
        await AskAsync(PartitionFault.NotLeader, 7, int.MaxValue);
        for (int i = 0; i < SentUnknowing; i++)
        {
            Assert.Equal(
                ErrorCode.NotLeaderOrFollower, await AskAsync(PartitionFault.OutOfOrderSequence, 7, i));
        }

        Assert.Equal(
            ErrorCode.OutOfOrderSequenceNumber, await AskAsync(PartitionFault.OutOfOrderSequence, 7, SentUnknowing));
    }

    private async Task<ErrorCode> AskAsync(PartitionFault fault, long producer, int sequence, short epoch = 0)
    {
        _partition.Outcome = new ProduceOutcome(fault);
        ProduceResponse response = await _bench.AskAsync(Numbered(producer, sequence, epoch), Version);
        return response.Responses[0].PartitionResponses[0].ErrorCode;
    }

    internal static ProduceRequest Numbered(long producer, int sequence, short epoch = 0)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(1_900_000_000_000, null, [1]);
        ProduceRequest request = ProduceHandlerTests.Producing(-1, (0, ""));
        request.TopicData[0].PartitionData[0].Records =
            batch.Build(new ProducerId(producer), epoch, sequence).ToArray();
        return request;
    }
}
