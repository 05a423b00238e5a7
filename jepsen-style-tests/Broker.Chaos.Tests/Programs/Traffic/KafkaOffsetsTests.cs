using Broker.Chaos.Clients;
using Broker.Chaos.Programs.Traces;
using Broker.Chaos.Programs.Traffic;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Traffic;

/// <summary>The input has three records, whose ids are their offsets.</summary>
public sealed class KafkaOffsetsTests
{
    private static readonly TopicId Input = new(Guid.NewGuid());

    private readonly ProgramTraffic _traffic = new(_ => Task.FromResult(1), () => 0);

    private string Steps => string.Join(", ", Enumerable.Range(0, 3).Select(
        id => string.Join(' ', _traffic.Trail.Find(id, 0)!.Value.Events.Select(each => each.Step))));

    [Theory]
    [InlineData(ErrorCode.None, ", Delivered Committed, Delivered")]
    [InlineData(ErrorCode.IllegalGeneration, ", Delivered CommitSent, Delivered")]
    public async Task A_commit_by_name_covers_the_earlier_records_of_a_fetch_by_id(ErrorCode error, string steps)
    {
        await FetchAsync(1);

        OffsetCommitRequest commit = new() { Topics = { new() { Name = "in" } } };
        commit.Topics[0].Partitions.Add().CommittedOffset = 2;
        await CallAsync(
            commit, new OffsetCommitResponse { Topics = { new() { Partitions = { new() { ErrorCode = error } } } } });

        Assert.Equal((steps, 2), (Steps, _traffic.Work.Received));
    }

    [Fact]
    public async Task A_share_consumer_receives_only_acquired_records_and_settles_each()
    {
        ShareFetchResponse fetched = new() { Responses = { new() { TopicId = Input } } };
        fetched.Responses[0].Partitions.Add(
            new() { Records = Batch(), AcquiredRecords = { new() { FirstOffset = 1, LastOffset = 2 } } });
        ShareAcknowledgeRequest settle = new() { Topics = { new() { TopicId = Input } } };
        settle.Topics[0].Partitions.Add().AcknowledgementBatches.Add(
            new() { FirstOffset = 1, LastOffset = 2, AcknowledgeTypes = { 1, 3 } });

        await CallAsync(new ShareFetchRequest(), fetched);
        await CallAsync(settle, new ShareAcknowledgeResponse());

        Assert.Equal(", Delivered Committed, Delivered Discarded", Steps);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restart_at_the_latest_offset_is_a_reset_but_measuring_the_lag_is_not(bool restarts)
    {
        await FetchAsync(0);
        if (restarts)
            _traffic.Disconnect(1);

        await CallAsync(
            new ListOffsetsRequest { Topics = { new() { Name = "in", Partitions = { new() { Timestamp = -1 } } } } },
            new ListOffsetsResponse { Topics = { new() { Name = "in", Partitions = { new() { Offset = 3 } } } } });
        await FetchAsync(3);

        Assert.Equal(restarts, Steps.Contains($"{RecordStep.Skipped}", StringComparison.Ordinal));
    }

    private static byte[] Batch()
    {
        using RecordBatchBuilder batch = new();
        for (int id = 0; id < 3; id++)
            batch.Append(0, RecordValue.Write(id), RecordValue.Write(id), [new("chaos-id", RecordValue.Write(id))]);
        return batch.Build().ToArray();
    }

    private async Task FetchAsync(long from)
    {
        MetadataResponse metadata = new() { Topics = { new() { Name = "in", TopicId = Input } } };
        await CallAsync(new MetadataRequest(), metadata);
        FetchResponse response = new() { Responses = { new() { TopicId = Input } } };
        response.Responses[0].Partitions.Add().Records = Batch();
        await CallAsync(
            new FetchRequest { Topics = { new() { TopicId = Input, Partitions = { new() { FetchOffset = from } } } } },
            response);
    }

    private async Task CallAsync(IRequest request, IResponse response)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await _traffic.PassAsync(new KafkaExchange(1, default, request), token);
        await _traffic.PassAsync(new KafkaExchange(1, default, request) { Response = response }, token);
    }
}
