using Broker.Raft;
using Xunit;

namespace Broker.Replication.Tests.Hosting;

public sealed class SpareFollowerTests
{
    private static readonly TimeSpan Endless = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(3, new[] { 1, 2 })]
    [InlineData(5, new[] { 1, 2, 3 })]
    public async Task A_write_commits_on_a_majority_unless_it_requires_more(int brokers, int[] majority)
    {
        await using TestCluster cluster = await StartAsync(brokers, Endless);

        await cluster.ProposeAsync(1, 5);

        Assert.Equal(majority, WithWholeLog(cluster));
        await CommitAsync(cluster, "record 6", required: brokers);
        await cluster.AllHaveAsync(7);
    }

    [Fact]
    public async Task The_spare_follower_takes_over_when_the_needed_one_is_gone()
    {
        await using TestCluster cluster = await StartAsync(3, Endless);
        await cluster.ProposeAsync(1, 5);

        await cluster.Brokers[1].KillAsync();

        await CommitAsync(cluster, "record 6", required: 1);
        await cluster.AllHaveAsync(7);
    }

    [Fact]
    public async Task Held_entries_survive_the_loss_of_the_leader()
    {
        await using TestCluster cluster = await StartAsync(3, Endless);
        await cluster.ProposeAsync(1, 5);
        Assert.Equal([1, 2], WithWholeLog(cluster));

        await cluster.Brokers[0].KillAsync();

        await cluster.AllHaveAsync(6);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_hung_disk_in_the_majority_does_not_stop_commits(int hung)
    {
        await using TestCluster cluster = await StartAsync(3, TimeSpan.FromSeconds(1));
        var resumed = new TaskCompletionSource();
        await cluster.ProposeAsync(1, 5);
        cluster.Brokers[hung].FileSystem.BeforeFlush = _ => resumed.Task.Wait(CancellationToken.None);
        try
        {
            await CommitAsync(cluster, "record 6", required: 1);
            Assert.DoesNotContain(hung + 1, WithWholeLog(cluster));
        }
        finally
        {
            resumed.SetResult();
        }
    }

    private static IEnumerable<int> WithWholeLog(TestCluster cluster) =>
        from broker in cluster.Brokers
        let end = cluster.Brokers[0].ReplicaOf(TestCluster.Group()).Log.LastIndex
        where broker.ReplicaOf(TestCluster.Group()).Log.FlushedIndex == end
        select broker.Id.Value;

    private static async Task<TestCluster> StartAsync(int brokers, TimeSpan linger)
    {
        var options = new ClusterOptions { Brokers = brokers, Voters = brokers };
        TestCluster cluster = await TestCluster.StartAsync(options with
        {
            Host = options.Host with { SpareLinger = linger, Raft = new RaftOptions { ElectionTicks = 500 } },
        });
        Replica leader = cluster.Brokers[0].ReplicaOf(TestCluster.Group());
        await Eventually.BecomesTrue(() => leader.Status.IsLeaderReady && leader.Status.InSync.Length == brokers);

        // The first append of an idle loop is never held. The others leave every replica at the log's end.
        foreach (int required in (int[])[brokers, 1, brokers])
            await CommitAsync(cluster, "record 0", required);
        return cluster;
    }

    private static async Task CommitAsync(TestCluster cluster, string text, int required)
    {
        Task<TestOutcome> outcome = TestCluster.Propose(cluster.Brokers[0], text, required).Outcome;
        await Eventually.BecomesTrue(() => outcome.IsCompleted);
        Assert.Null((await outcome).Failure);
    }
}
