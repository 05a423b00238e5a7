using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Xunit;

namespace Broker.Server.Tests.Handlers.Fetching;

/// <summary>A fetch reads only the partitions that have changed, and misses no change.</summary>
public sealed class QuietPartitionTests : IDisposable
{
    private const int Forever = int.MaxValue;

    private readonly HandlerBench _bench = new();
    private readonly TopicImage _topic;
    private readonly FakePartition[] _partitions;
    private int _session;
    private int _epoch;

    public QuietPartitionTests()
    {
        _topic = _bench.Cluster.AddTopic("orders", 100);
        _partitions = [.. Enumerable.Range(0, 100).Select(i => _bench.Partitions.Host(_topic, i))];
    }

    private int Reads => _partitions.Sum(each => each.Reads);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task A_record_costs_no_read_of_the_other_partitions()
    {
        await OpenAsync();
        int before = Reads - _partitions[7].Reads;

        for (int offset = 0; offset < 10; offset++)
        {
            Task<FetchResponse> waiting = FetchAsync(offset == 0 ? Next(Forever) : Next(Forever, 7, offset));
            _partitions[7].Append(50);
            Assert.Equal(50, Single(await waiting).Records.Length);
        }

        Assert.Equal(before, Reads - _partitions[7].Reads);
    }

    [Fact]
    public async Task Without_a_session_only_the_changed_partitions_are_read_again()
    {
        Task<FetchResponse> waiting = FetchAsync(Full(Forever));

        // This wake-up finds nothing, and must not end the watch.
        int reads = _partitions[7].Reads;
        _partitions[7].Become(PartitionFault.None);
        await Eventually.HoldsAsync(() => _partitions[7].Reads > reads && _partitions[7].Waiters == 1);
        _partitions[7].Append(50);

        Assert.Equal(50, (await waiting).Responses[0].Partitions[7].Records.Length);
        Assert.Equal(99, Reads - _partitions[7].Reads);
        Assert.All(_partitions, each => Assert.Equal(0, each.Waiters));
    }

    [Fact]
    public async Task Without_a_session_a_record_before_the_watch_is_not_missed()
    {
        _partitions[99].AfterRead = () =>
        {
            _partitions[99].AfterRead = null;
            _partitions[3].Append(50);
        };

        Assert.Equal(50, (await FetchAsync(Full(Forever))).Responses[0].Partitions[3].Records.Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_change_of_a_quiet_partition_is_reported(bool isWaiting)
    {
        await OpenAsync();
        Assert.Equal(50, (await AfterAsync(() => _partitions[1].Append(50))).Records.Length);
        await FetchAsync(Next(0, 1, 1));
        Assert.Equal(
            ErrorCode.NotLeaderOrFollower,
            (await AfterAsync(() => _partitions[2].Become(PartitionFault.NotLeader))).ErrorCode);

        async Task<FetchResponse.PartitionData> AfterAsync(Action change)
        {
            Task<FetchResponse>? waiting = isWaiting ? FetchAsync(Next(Forever)) : null;
            change();
            return Single(await (waiting ?? FetchAsync(Next(Forever))));
        }
    }

    [Fact]
    public async Task A_moved_log_start_is_reported()
    {
        await OpenAsync();
        _partitions[3].LogStart = new Offset(1);
        Assert.Equal(1, Single(await FetchAsync(Next(0))).LogStartOffset);
    }

    [Fact]
    public async Task A_record_just_after_the_last_read_is_not_missed()
    {
        await OpenAsync();
        FakePartition partition = _partitions[3];
        partition.Become(PartitionFault.None);
        partition.AfterRead = () =>
        {
            partition.AfterRead = null;
            partition.Append(50);
        };

        Assert.Empty((await FetchAsync(Next(0))).Responses);
        Assert.Equal(50, Single(await FetchAsync(Next(0))).Records.Length);
    }

    [Fact]
    public async Task A_deleted_topic_is_reported()
    {
        await OpenAsync();
        _bench.Cluster.Apply(new TopicDeleted(_topic.Id));
        FetchResponse response = await FetchAsync(Next(Forever));
        Assert.Equal(100, response.Responses[0].Partitions.Count(each => each.ErrorCode == ErrorCode.UnknownTopicId));
    }

    [Fact]
    public async Task A_reopened_replica_is_watched_in_place_of_the_old_one()
    {
        await OpenAsync();
        _bench.Partitions.Remove(_partitions[3]);
        FakePartition reopened = _bench.Partitions.Host(_topic, 3);
        _partitions[3].Become(PartitionFault.None);
        await FetchAsync(Next(0));

        Task<FetchResponse> waiting = FetchAsync(Next(Forever));
        reopened.Append(50);
        Assert.Equal(50, Single(await waiting).Records.Length);
    }

    [Fact]
    public async Task A_follower_is_read_by_every_fetch()
    {
        _partitions[3].Leader = new(new BrokerId(2), new Term(5));
        await OpenAsync();
        _partitions[3].ReadFault = PartitionFault.NotLeader;
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Single(await FetchAsync(Next(0))).ErrorCode);
    }

    [Fact]
    public async Task Another_isolation_level_reads_all_partitions()
    {
        await OpenAsync();
        FetchRequest request = Next(0);
        request.IsolationLevel = 1;
        await FetchAsync(request);
        Assert.All(_partitions, each => Assert.True(each.Read.ReadCommitted));
    }

    [Fact]
    public async Task A_quiet_partition_can_still_add_to_the_minimum_bytes()
    {
        await OpenAsync();
        _partitions[1].Append(1000);
        FetchRequest request = Next(Forever);
        request.MinBytes = 1050;

        Task<FetchResponse> waiting = FetchAsync(request);
        _partitions[2].Append(50);

        Assert.Equal([1000, 50], (await waiting).Responses[0].Partitions.Select(each => each.Records.Length));
    }

    [Fact]
    public async Task Forgetting_and_closing_end_the_watches_but_no_waiting_fetch()
    {
        await OpenAsync();
        FetchRequest request = Next(Forever);
        request.ForgottenTopicsData.Add(new() { TopicId = _topic.Id, Partitions = { 0 } });
        Task<FetchResponse> waiting = FetchAsync(request);
        Assert.Equal((0, 1), (_partitions[0].Waiters, _partitions[1].Waiters));

        await _bench.AskAsync(new FetchRequest { SessionId = _session, SessionEpoch = -1 }, 16);
        _partitions[1].Append(50);

        Assert.Equal(50, Single(await waiting).Records.Length);
        Assert.All(_partitions, each => Assert.Equal(0, each.Waiters));
    }

    private static FetchResponse.PartitionData Single(FetchResponse response) =>
        Assert.Single(Assert.Single(response.Responses).Partitions);

    private async Task OpenAsync()
    {
        _session = (await FetchAsync(Full(0))).SessionId;
        await FetchAsync(Next(0));
    }

    private FetchRequest Full(int maxWaitMs)
    {
        FetchRequest request = Next(maxWaitMs, 0, 0);
        for (int i = 1; i < _partitions.Length; i++)
            request.Topics[0].Partitions.Add(new() { Partition = i, PartitionMaxBytes = 1000 });
        return request;
    }

    private Task<FetchResponse> FetchAsync(FetchRequest request) => _bench.AskAsync(request, 16);

    private FetchRequest Next(int maxWaitMs) => new()
    {
        MaxWaitMs = maxWaitMs,
        MinBytes = 1,
        MaxBytes = 1 << 20,
        SessionId = _session,
        SessionEpoch = _epoch++,
    };

    private FetchRequest Next(int maxWaitMs, int partition, long offset)
    {
        FetchRequest request = Next(maxWaitMs);
        request.Topics.Add().TopicId = _topic.Id;
        FetchRequest.FetchPartition wanted = request.Topics[0].Partitions.Add();
        (wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes) = (partition, offset, 1000);
        return request;
    }
}
