using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Fetching;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Partitions;
using Xunit;

namespace Broker.Server.Tests.Handlers.Fetching;

/// <summary>The work and the memory of fetches whose client has no session.</summary>
public sealed class ImplicitSessionTests : IDisposable
{
    private const int Count = 100;
    private const int Forever = int.MaxValue;

    private readonly HandlerBench _bench = new();
    private readonly FetchSessionCache _cache = FetchConnection.NewCache(2 * Count);
    private readonly FetchConnection _connection;
    private readonly FakePartition[] _partitions;
    private int _first;

    public ImplicitSessionTests()
    {
        TopicImage topic = _bench.Cluster.AddTopic("orders", Count);
        _partitions = [.. Enumerable.Range(0, Count).Select(i => _bench.Partitions.Host(topic, i))];
        _connection = new FetchConnection(_bench, _cache);
    }

    private int Reads => _partitions.Sum(each => each.Reads);

    private int Waiters => _partitions.Sum(each => each.Waiters);

    public void Dispose()
    {
        _connection.Dispose();
        _bench.Dispose();
    }

    [Fact]
    public async Task A_record_costs_no_read_of_the_other_partitions()
    {
        await OpenAsync();
        int before = Reads - _partitions[7].Reads;

        for (int i = 0; i < 10; i++)
        {
            Task<FetchResponse.PartitionData[]> waiting = FetchAsync(Next(Forever));
            _partitions[7].Append(50);
            Assert.Equal(Count, (await waiting).Length);
            Assert.Equal(7, Assert.Single(await waiting, each => each.Records.Length == 50).PartitionIndex);
        }

        Assert.Equal(before, Reads - _partitions[7].Reads);
    }

    [Fact]
    public async Task A_quiet_partition_costs_no_object()
    {
        await OpenAsync();
        long least = long.MaxValue;
        for (int i = 0; i < 5; i++)
            least = Math.Min(least, await _connection.MeasureAsync(Next(0), 11));

        // The request's object for a partition has about 70 bytes, and the response's twice as many.
        Assert.InRange(least, 0, 40 * Count);
    }

    [Fact]
    public async Task A_malformed_request_leaves_no_partitions_to_the_next()
    {
        RequestFrame whole = HandlerBench.FrameOf(Next(0), 11, 1);
        var cut = RequestFrame.Of(whole.Memory.Span[..^1]);
        whole.Release();

        await Assert.ThrowsAsync<ClientLostException>(
            () => _bench.Dispatcher.HandleAsync(_bench.Session, cut).AsTask());

        Assert.Equal(10, (await _bench.AskAsync(Next(0, count: 10), 11)).Responses.Sum(each => each.Partitions.Count));
    }

    [Fact]
    public async Task A_closed_connection_frees_its_session()
    {
        await OpenAsync();
        Assert.Equal((2 * Count, Count), (_cache.Implicit.Used, Waiters));

        _connection.Session.End();
        await FetchAsync(Next(0));

        Assert.Equal((0, 0), (_cache.Implicit.Used, Waiters));
    }

    [Fact]
    public async Task A_connection_beyond_the_budget_reads_all_partitions()
    {
        await OpenAsync();
        using var other = new FetchConnection(_bench, _cache);
        int before = Reads;

        for (int i = 0; i < 3; i++)
            await other.FetchAsync(Next(0), 11);

        Assert.Equal((3 * Count, 2 * Count, Count), (Reads - before, _cache.Implicit.Used, Waiters));
    }

    [Fact]
    public async Task A_session_of_a_client_takes_the_budget_and_a_waiting_fetch_continues()
    {
        await OpenAsync();
        Task<FetchResponse.PartitionData[]> waiting = FetchAsync(Next(Forever));
        using var other = new FetchConnection(_bench, _cache);
        FetchRequest opening = Next(0);
        opening.SessionEpoch = 0;

        int id = (await other.FetchAsync(opening, 11)).Response.SessionId;
        _partitions[7].Append(50);

        Assert.Equal(50, (await waiting).Sum(each => each.Records.Length));
        Assert.Equal((1, 0, 0), (id, _cache.Implicit.Used, Waiters));
        await other.FetchAsync(new FetchRequest { SessionId = id }, 11);
        await OpenAsync();
        Assert.Equal(2 * Count, _cache.Implicit.Used);
    }

    [Fact]
    public async Task Partitions_that_are_no_longer_listed_are_released()
    {
        await OpenAsync();

        await FetchAsync(Next(0, count: Count / 2));
        Assert.Equal(Count / 2, Waiters);

        await FetchAsync(Next(0, count: 10));
        await FetchAsync(Next(0, count: 10));
        Assert.Equal(2 * 10, _cache.Implicit.Used);

        await FetchAsync(Next(0, count: 4));
        Assert.Equal((0, 0), (_cache.Implicit.Used, Waiters));
    }

    [Fact]
    public async Task Long_names_count_against_the_budget()
    {
        FetchRequest request = Next(0, count: 10);
        request.Topics[0].Topic = new string('x', 10_000);

        Assert.Equal(10, (await FetchAsync(request)).Length);
        Assert.Equal(0, _cache.Implicit.Used);
    }

    [Fact]
    public async Task Overlapping_fetches_each_get_their_own_partitions()
    {
        await OpenAsync();
        Task<FetchResponse.PartitionData[]> waiting = FetchAsync(Next(Forever));

        Assert.Equal(20, (await FetchAsync(Next(0, count: 20))).Length);
        _partitions[70].Append(50);

        Assert.Equal((Count, 50), ((await waiting).Length, (await waiting).Sum(each => each.Records.Length)));
    }

    [Fact]
    public async Task A_record_just_after_the_last_read_is_not_missed()
    {
        await OpenAsync();
        FakePartition partition = _partitions[3];
        FetchRequest request = Next(0);
        partition.Become(PartitionFault.None);
        partition.AfterRead = () =>
        {
            partition.AfterRead = null;
            partition.Append(50);
        };

        Assert.Equal(0, (await FetchAsync(request)).Sum(each => each.Records.Length));
        Assert.Equal(50, (await FetchAsync(request)).Sum(each => each.Records.Length));
    }

    [Fact]
    public async Task A_follower_is_read_by_every_fetch()
    {
        _partitions[3].Leader = new(new BrokerId(2), new Term(5));
        await OpenAsync();
        _partitions[3].ReadFault = PartitionFault.NotLeader;

        Assert.Single(await FetchAsync(Next(0)), each => each.ErrorCode == ErrorCode.NotLeaderOrFollower);
    }

    // The first fetch gives the positions, and the second finds them unchanged.
    private async Task OpenAsync()
    {
        await FetchAsync(Next(0));
        await FetchAsync(Next(0));
    }

    private async Task<FetchResponse.PartitionData[]> FetchAsync(FetchRequest request) =>
        [.. (await _connection.FetchAsync(request, 11)).Response.Responses.SelectMany(each => each.Partitions)];

    /// <summary>Lists the partitions at their ends, in an order that rotates.</summary>
    private FetchRequest Next(int maxWaitMs, int count = Count)
    {
        var request = new FetchRequest { MaxWaitMs = maxWaitMs, MinBytes = 1, MaxBytes = 1 << 20 };
        request.Topics.Add().Topic = "orders";
        foreach (int index in Enumerable.Range(_first++, count).Select(i => i % count))
        {
            FetchRequest.FetchPartition wanted = request.Topics[0].Partitions.Add();
            (wanted.Partition, wanted.PartitionMaxBytes) = (index, 1000);
            wanted.FetchOffset = _partitions[index].End.Value;
        }

        return request;
    }
}
