using Broker.Storage;
using Xunit;

namespace Broker.Replication.Tests.Hosting;

/// <summary>Two groups on one disk loop, of which the first is slow to flush.</summary>
public sealed class BulkThreadTests : IAsyncLifetime
{
    private const int Large = 200 << 10;

    private readonly TaskCompletionSource _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManualResetEventSlim _resumed = new();
    private TestCluster _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private TestBroker Node => _cluster.Brokers[0];

    public async ValueTask InitializeAsync()
    {
        var options = new ClusterOptions { Brokers = 1, Voters = 1 };
        ReplicaHostOptions host = options.Host with { DiskLoops = 1, BulkWriters = 2 };
        _cluster = await TestCluster.StartAsync(options with { Host = host }, 2);
        await Eventually.BecomesTrue(() => Node.Host.Replicas.All(replica => replica.Status.IsLeaderReady));
    }

    public async ValueTask DisposeAsync()
    {
        _resumed.Set();
        await _cluster.DisposeAsync();
        _resumed.Dispose();
    }

    [Fact]
    public async Task A_small_append_passes_a_large_one_of_another_log_but_not_of_its_own()
    {
        BlockFlushOf(".log");
        Task<TestOutcome> large = Propose(group: 0, Large);
        await Within(_blocked.Task);
        Task<TestOutcome> follower = Propose(group: 0, 10);

        await CommittedAsync(Propose(group: 1, 10));
        Assert.False(large.IsCompleted || follower.IsCompleted);
        _resumed.Set();
        await CommittedAsync(large);
        await CommittedAsync(follower);
    }

    [Fact]
    public async Task Small_appends_go_on_while_a_checkpoint_is_written()
    {
        await CommittedAsync(Propose(group: 0, 10));
        BlockFlushOf("checkpoint.new");
        Node.ReplicaOf(TestCluster.Group()).Tell(owner => _ = owner.TakeCheckpoint());
        await Within(_blocked.Task);

        await CommittedAsync(Propose(group: 0, 10));
        await CommittedAsync(Propose(group: 1, 10));
    }

    [Fact]
    public async Task A_job_waits_until_the_bulk_thread_has_returned_its_logs()
    {
        BlockFlushOf(".log");
        Task<TestOutcome> large = Propose(group: 0, Large);
        await Within(_blocked.Task);
        Replica replica = Node.ReplicaOf(TestCluster.Group());
        Task<bool> sawFlushed = replica.Owner.Lane.RunAsync(() => replica.Log.FlushedIndex == replica.Log.LastIndex);

        await CommittedAsync(Propose(group: 1, 10));
        _resumed.Set();
        await Within(sawFlushed);
        Assert.True(await sawFlushed);
        await CommittedAsync(large);
    }

    [Fact]
    public async Task The_large_appends_of_one_round_overlap_and_each_waits_for_its_own_flush()
    {
        using var appended = new ManualResetEventSlim();
        var paused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        WriteLane lane = Node.ReplicaOf(TestCluster.Group()).Owner.Lane;
        _ = lane.RunAsync(() => paused.TrySetResult() && appended.Wait(Eventually.Deadline, CancellationToken.None));
        await Within(paused.Task);
        BlockFlushOf(".log");
        (Task<TestOutcome> slow, Task<TestOutcome> fast) = (Propose(group: 0, Large), Propose(group: 1, Large));
        await Eventually.BecomesTrue(
            () => Node.Host.Replicas.All(each => each.Log.UnwrittenBytes >= Large && each.Owner.IsQueuedForDisk));
        appended.Set();

        await CommittedAsync(fast);
        Task<bool> job = lane.RunAsync(() => _resumed.IsSet);
        Assert.False(slow.IsCompleted);
        _resumed.Set();
        await CommittedAsync(slow);
        Assert.True(await job);
    }

    [Fact]
    public async Task A_failed_bulk_flush_is_fatal_and_fails_the_jobs()
    {
        Node.FileSystem.BeforeFlush = path =>
        {
            if (path.EndsWith(".log", StringComparison.Ordinal))
                throw new FlushFailedException("the flush was made to fail");
        };
        Task<TestOutcome> large = Propose(group: 0, Large);

        await Eventually.BecomesTrue(() => Node.Fatal is FlushFailedException);
        WriteLane lane = Node.ReplicaOf(TestCluster.Group()).Owner.Lane;
        await Assert.ThrowsAsync<FlushFailedException>(() => Within(lane.RunAsync(() => true)));
        Assert.False(large.IsCompleted);
    }

    private static Task Within(Task task) => task.WaitAsync(Eventually.Deadline, TimeProvider.System, Token);

    private static async Task CommittedAsync(Task<TestOutcome> outcome)
    {
        await Within(outcome);
        Assert.Null((await outcome).Failure);
    }

    private void BlockFlushOf(string suffix)
    {
        string directory = Node.DirectoryOf(TestCluster.Group());
        Node.FileSystem.BeforeFlush = path =>
        {
            if (Path.GetDirectoryName(path) != directory || !path.EndsWith(suffix, StringComparison.Ordinal))
                return;

            _blocked.TrySetResult();
            _resumed.Wait(CancellationToken.None);
        };
    }

    private Task<TestOutcome> Propose(int group, int bytes)
    {
        var proposal = new TestProposal(new byte[bytes]);
        Assert.True(Node.ReplicaOf(TestCluster.Group(group)).TryPropose(proposal));
        return proposal.Outcome;
    }
}
