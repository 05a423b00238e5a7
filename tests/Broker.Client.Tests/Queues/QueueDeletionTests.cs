using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Queues;

/// <summary>Stale metadata and concurrent changes must not make a queue look empty.</summary>
public sealed class QueueDeletionTests : IAsyncDisposable
{
    private const long NoState = -1;

    private readonly ScriptedBroker _broker = new();
    private readonly Dictionary<(string Topic, int Partition), long> _ends = [];
    private long[] _backlogs = [];

    public QueueDeletionTests()
    {
        _broker.Topics["jobs"] = 2;
        _broker.On<DescribeConfigsRequest>(ApiKey.DescribeConfigs, _ => QueueConfigs());
        _broker.On<DescribeShareGroupOffsetsRequest>(ApiKey.DescribeShareGroupOffsets, _ => Backlogs());
        _broker.On<ListOffsetsRequest>(ApiKey.ListOffsets, Offsets);
        _broker.On<OffsetFetchRequest>(
            ApiKey.OffsetFetch, request => new OffsetFetchResponse { Groups = { new() { GroupId = "jobs.redrive" } } });

        // This is the first step of the deletion itself.
        _broker.On<ShareGroupDescribeRequest>(ApiKey.ShareGroupDescribe, _ => new ShareGroupDescribeResponse
        {
            Groups = { new() { GroupId = "jobs", ErrorCode = ErrorCode.GroupAuthorizationFailed } },
        });
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(new long[0], 12)]
    [InlineData(new[] { NoState, NoState }, 12)]
    [InlineData(new[] { 0L }, 7)]
    [InlineData(new[] { 1, NoState }, 8)]
    [InlineData(new[] { 1L, 2 }, 3)]
    public async Task All_records_of_a_partition_without_a_reported_backlog_are_jobs(long[] backlogs, int jobs)
    {
        (_backlogs, _ends[("jobs", 0)], _ends[("jobs", 1)]) = (backlogs, 15, 17);

        RequestException error = await DeleteAsync();

        Assert.Equal(ErrorCode.PolicyViolation, error.Code);
        Assert.Contains($"has {jobs} unfinished jobs and 0 dead letters", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Empty_partitions_without_a_reported_backlog_do_not_prevent_the_deletion()
    {
        _broker.Topics["jobs.dlq"] = 1;

        Assert.Equal(ErrorCode.GroupAuthorizationFailed, (await DeleteAsync()).Code);
    }

    [Fact]
    public async Task Topics_are_listed_by_a_broker_that_has_caught_up()
    {
        (_backlogs, _ends[("jobs", 2)], _ends[("jobs.dlq", 0)]) = ([0, 0], 11, 14);
        int describes = 0;
        _broker.On<DescribeConfigsRequest>(ApiKey.DescribeConfigs, _ =>
        {
            // The first request checks that it is a queue, and any broker may get that one.
            if (++describes > 1)
                (_broker.Topics["jobs"], _broker.Topics["jobs.dlq"]) = (3, 1);
            return QueueConfigs();
        });

        RequestException error = await DeleteAsync();

        Assert.Contains("has 1 unfinished job and 4 dead letters", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dead_letters_that_are_redriven_during_the_check_are_counted()
    {
        (_broker.Topics["jobs.dlq"], _backlogs, _ends[("jobs.dlq", 0)]) = (1, [0, 0], 12);
        long redriven = 10;
        AfterBacklogs(() => redriven = 12);
        _broker.On<OffsetFetchRequest>(ApiKey.OffsetFetch, _ =>
        {
            OffsetFetchResponse response = new() { Groups = { new() { GroupId = "jobs.redrive" } } };
            response.Groups[0].Topics.Add(
                new() { Name = "jobs.dlq", Partitions = { new() { CommittedOffset = redriven } } });
            return response;
        });

        Assert.Contains("and 2 dead letters", (await DeleteAsync()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dead_letter_that_arrives_during_the_check_is_counted()
    {
        (_broker.Topics["jobs.dlq"], _backlogs) = (1, [0, 0]);
        AfterBacklogs(() => _ends[("jobs.dlq", 0)] = 11);

        Assert.Contains("and 1 dead letter", (await DeleteAsync()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_that_is_deleted_during_the_check_counts_as_empty()
    {
        (_broker.Topics["jobs.dlq"], _backlogs) = (1, [0, 0]);
        AfterBacklogs(() => _broker.Topics.Remove("jobs.dlq"));

        Assert.Equal(ErrorCode.GroupAuthorizationFailed, (await DeleteAsync()).Code);
    }

    [Fact]
    public async Task A_leader_that_does_not_know_its_partition_yet_is_asked_again()
    {
        (_backlogs, _ends[("jobs", 1)]) = ([0], 13);
        int requests = 0;
        _broker.On<ListOffsetsRequest>(ApiKey.ListOffsets, request =>
        {
            ListOffsetsResponse response = Offsets(request);
            if (++requests % 2 == 1)
                response.Topics[0].Partitions[0].ErrorCode = ErrorCode.UnknownTopicOrPartition;
            return response;
        });

        Assert.Contains("has 3 unfinished jobs", (await DeleteAsync()).Message, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    private static DescribeConfigsResponse QueueConfigs() => new()
    {
        Results = { new() { Configs = { new() { Name = "broker.queue", Value = "true", ConfigSource = 1 } } } },
    };

    private async Task<RequestException> DeleteAsync()
    {
        await using BrokerClient client = await _broker.ConnectAsync(Token);
        return await Assert.ThrowsAnyAsync<RequestException>(() => client.Queues.DeleteAsync("jobs", Token));
    }

    private void AfterBacklogs(Action change) =>
        _broker.On<DescribeShareGroupOffsetsRequest>(ApiKey.DescribeShareGroupOffsets, _ =>
        {
            change();
            return Backlogs();
        });

    private DescribeShareGroupOffsetsResponse Backlogs()
    {
        var response = new DescribeShareGroupOffsetsResponse();
        var topic = response.Groups.Add().Topics.Add();
        topic.TopicName = "jobs";
        foreach ((int index, long backlog) in _backlogs.Index())
            topic.Partitions.Add(new() { PartitionIndex = index, StartOffset = -1, Lag = backlog });
        return response;
    }

    /// <summary>Every log starts at offset 10.</summary>
    private ListOffsetsResponse Offsets(ListOffsetsRequest request)
    {
        var (topic, partition) = (request.Topics.Single().Name, request.Topics.Single().Partitions.Single());
        long offset = partition.Timestamp == -1 ? _ends.GetValueOrDefault((topic, partition.PartitionIndex), 10) : 10;
        ErrorCode error = _broker.Topics.ContainsKey(topic) ? ErrorCode.None : ErrorCode.UnknownTopicOrPartition;
        return new()
        {
            Topics = { new() { Name = topic, Partitions = { new() { ErrorCode = error, Offset = offset } } } },
        };
    }
}
