using System.Collections.Concurrent;
using Broker.Raft;
using Xunit;

namespace Broker.Replication.Tests.Hosting;

/// <summary>One broker leads the groups 0 and 2, and needs the other broker for every commit.</summary>
public sealed class LargeAppendTests : IAsyncLifetime
{
    private const int Large = 100 << 10;
    private const int Small = 10;

    private readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<WatchedNetwork.SentAppend> _sent = new();
    private readonly WatchedNetwork _network = new();
    private TestCluster _cluster = null!;
    private TestBroker _leader = null!;

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        _resumed.TrySetResult();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_small_append_passes_a_large_one_of_another_group_but_not_of_its_own()
    {
        await StartAsync(resendTicks: 10, blocks: bytes => bytes > Large);
        Task large = CommitAsync(group: 0, Large);
        await Eventually.BecomesTrue(() => _sent.Any(sent => sent.Bytes > Large));
        Task later = CommitAsync(group: 0, Small);

        await CommitAsync(group: 2, Small);

        Assert.False(large.IsCompleted || later.IsCompleted);
        _resumed.SetResult();
        await Task.WhenAll(large, later);
    }

    [Fact]
    public async Task A_slow_connection_does_not_get_the_same_entries_again()
    {
        await StartAsync(resendTicks: 10, blocks: bytes => bytes > Large);
        Task large = CommitAsync(group: 0, Large);

        await TicksAsync(30);

        Assert.Equal(1, _leader.Mesh.OpenAppends(Follower.Id, 0, areLarge: true)!.EntryFrames);
        _resumed.SetResult();
        await large;
    }

    [Fact]
    public async Task A_group_changes_its_connection_only_after_its_earlier_appends_are_acknowledged()
    {
        await StartAsync(resendTicks: 10_000, blocks: bytes => bytes < Large);
        Task small = CommitAsync(group: 0, Small);
        await Eventually.BecomesTrue(() => !_sent.IsEmpty);
        Task large = CommitAsync(group: 0, Large);

        await TicksAsync(4);

        Assert.Single(_sent);
        _resumed.SetResult();
        await Task.WhenAll(small, large);
        await TicksAsync(55);
        await CommitAsync(group: 0, Small);
        Assert.Equal([true, false, true], _sent.Select(sent => sent.Connection == _sent.First().Connection));
    }

    [Fact]
    public async Task Entries_that_are_lost_with_their_connection_are_sent_again()
    {
        await StartAsync(resendTicks: 10, blocks: _ => false);
        int attempts = 0;
        _network.BeforeAppend = sent => sent.Bytes > Large && Interlocked.Increment(ref attempts) == 1
            ? throw new PeerConnectionException(PeerConnectionError.Reset, "the test broke the connection")
            : Task.CompletedTask;

        await CommitAsync(group: 0, Large);

        Assert.True(attempts > 1);
    }

    [Theory]
    [InlineData(Large)]
    [InlineData(Small)]
    public async Task A_stalled_connection_delays_only_its_own_loop_and_is_detected_and_replaced(int bytes)
    {
        const int Marker = 5000;
        await StartAsync(resendTicks: 10, blocks: sent => sent > bytes + Marker, connections: 3);
        Task stalled = CommitAsync(group: 0, bytes + Marker);
        await Eventually.BecomesTrue(() => !_sent.IsEmpty);
        Task later = CommitAsync(group: 0, bytes);

        await CommitAsync(group: 2, bytes);

        Assert.False(stalled.IsCompleted || later.IsCompleted);
        var delay = TimeSpan.FromMilliseconds(300);
        await Eventually.BecomesTrue(() => _leader.Mesh.SampleDelay(Follower.Id, pings: true) > delay);
        await ((IPeerConnection)_sent.First().Connection).DisposeAsync();
        _resumed.SetResult();
        await Task.WhenAll(stalled, later);
        Assert.True(_sent.Count(sent => sent.Bytes > bytes + Marker) > 1);
    }

    private TestBroker Follower => _cluster.Brokers.Single(broker => broker != _leader);

    private async Task StartAsync(int resendTicks, Func<int, bool> blocks, int connections = 1)
    {
        var options = new ClusterOptions { Brokers = 2, Voters = 2, Network = _network };
        var raft = new RaftOptions { ElectionTicks = 500, ResendTicks = resendTicks, SleepTicks = 0 };
        var mesh = new PeerMeshOptions
        {
            SilenceLimit = Eventually.Deadline,
            HandshakeTimeout = Eventually.Deadline,
            AppendConnections = connections,
            FrequentAppends = 0,
            MaxIdleIntervals = int.MaxValue,
        };
        _cluster = await TestCluster.StartAsync(
            options with { Host = options.Host with { Raft = raft, OwnerLoops = connections }, Mesh = mesh },
            groups: 3);
        _leader = await _cluster.LeaderAsync();
        Assert.Same(_leader, await _cluster.LeaderAsync(TestCluster.Group(2)));
        await _cluster.LeaderAsync(TestCluster.Group(1));
        foreach (int sender in Enumerable.Range(0, connections))
        {
            await Eventually.BecomesTrue(() => _leader.Mesh.OpenAppends(Follower.Id, sender, true) is not null
                && (connections == 1 || _leader.Mesh.OpenAppends(Follower.Id, sender, false) is not null));
        }

        _network.BeforeAppend = sent =>
        {
            if (sent.Message.PrevIndex.Value == 0)
                return Task.CompletedTask;
            _sent.Enqueue(sent);
            return blocks(sent.Bytes) ? _resumed.Task : Task.CompletedTask;
        };
    }

    private Task TicksAsync(int ticks)
    {
        RaftCore core = _leader.ReplicaOf(TestCluster.Group()).Owner.Core;
        long end = core.Now + ticks;
        return Eventually.BecomesTrue(() => core.Now >= end);
    }

    private async Task CommitAsync(int group, int bytes)
    {
        var proposal = new TestProposal(new byte[bytes]);
        Assert.True(_leader.ReplicaOf(TestCluster.Group(group)).TryPropose(proposal));
        await Eventually.BecomesTrue(() => proposal.Outcome.IsCompleted);
        Assert.Null((await proposal.Outcome).Failure);
    }
}
