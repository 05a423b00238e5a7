using Broker.Model;
using Broker.Raft;
using Xunit;

namespace Broker.Replication.Tests.Hosting;

public sealed class GroupOpeningTests
{
    [Fact]
    public async Task A_lane_that_finds_the_directory_which_another_lane_is_creating_makes_it_durable()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(new ClusterOptions { Brokers = 1, Voters = 1 });
        await cluster.ProposeAsync(0, 1);
        TestBroker broker = cluster.Brokers[0];
        VoterSet voters = VoterSet.Of([broker.Id, new BrokerId(2)]);
        await broker.OpenAsync(TestCluster.Group(1), voters, campaign: false);
        var first = new PartitionId(TopicId.New(new Random(1)), 0);
        string topic = Path.GetDirectoryName(broker.DirectoryOf(first))!;
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var resume = new ManualResetEventSlim();
        CancellationToken token = TestContext.Current.CancellationToken;
        int flushes = 0;
        broker.FileSystem.DirectoryFlushed = path =>
            Interlocked.Add(ref flushes, path == Path.GetDirectoryName(topic) ? 1 : 0);

        // The pause ends by itself, because a correct second lane waits for the first.
        broker.FileSystem.DirectoryCreated = path =>
            _ = path == topic && created.TrySetResult() && resume.Wait(TimeSpan.FromMilliseconds(300), token);

        Task opening = broker.OpenAsync(first, voters, campaign: false);
        await created.Task;
        await broker.OpenAsync(new PartitionId(first.Topic, 1), voters, campaign: false);
        int seen = Volatile.Read(ref flushes);
        resume.Set();
        await opening;

        Assert.NotEqual(0, seen);
    }
}
