using Confluent.Kafka;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

/// <summary>SDK and librdkafka members in one group. The first to join leads a classic group.</summary>
public sealed class MixedGroupTests(SharedCluster shared) : ClusterTest(shared)
{
    [Theory]
    [InlineData(RebalanceProtocol.Consumer, AssignmentStrategy.Default, null, true)]
    [InlineData(RebalanceProtocol.Auto, AssignmentStrategy.Default, "range", false)]
    [InlineData(RebalanceProtocol.Classic, AssignmentStrategy.Range, "range", true)]
    [InlineData(RebalanceProtocol.Classic, AssignmentStrategy.Default, "range", false)]
    [InlineData(RebalanceProtocol.Classic, AssignmentStrategy.CooperativeSticky, "cooperative-sticky", true)]
    [InlineData(RebalanceProtocol.Classic, AssignmentStrategy.CooperativeSticky, "cooperative-sticky", false)]
    public async Task Members_share_partitions_and_offsets(
        RebalanceProtocol protocol, AssignmentStrategy assignor, string? theirAssignor, bool sdkJoinsFirst)
    {
        await FillAsync(4, 0);
        using IConsumer<Ignore, int> theirs = new ConsumerBuilder<Ignore, int>(ConfigFor(theirAssignor)).Build();
        List<int> theirValues = [];
        if (!sdkJoinsFirst)
        {
            theirs.Subscribe(Topic);
            await PollUntilAsync(() => theirs.Assignment.Count == 4);
        }

        await using Worker ours = new(Client, InGroup with { Protocol = protocol, Assignor = assignor }, Topic);
        if (sdkJoinsFirst)
        {
            await UntilAsync(() => ours.Owned == 4);
            theirs.Subscribe(Topic);
        }

        await PollUntilAsync(() => ours.Owned == 2 && theirs.Assignment.Count == 2);
        await WriteAsync(4, Numbers(0, 40));
        await PollUntilAsync(() => ours.Values.Count >= 20 && theirValues.Count >= 20);
        await Task.Factory.StartNew(theirs.Close, Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await WriteAsync(4, Numbers(40, 4));
        await UntilAsync(() => ours.Values.Count >= 24);

        Assert.Equal(Numbers(0, 44), ours.Values.Concat(theirValues).Order());

        Task PollUntilAsync(Func<bool> condition) => UntilAsync(() =>
        {
            while (theirs.Consume(0) is { } result)
                theirValues.Add(result.Message.Value);
            return condition();
        });
    }

    private ConsumerConfig ConfigFor(string? assignor)
    {
        ConsumerConfig config = new()
        {
            BootstrapServers = Cluster.BootstrapServers,
            GroupId = Topic,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            FetchWaitMaxMs = 50,
            GroupProtocol = assignor is null ? GroupProtocol.Consumer : GroupProtocol.Classic,
        };
        if (assignor is not null)
        {
            config.Set("partition.assignment.strategy", assignor);
            config.HeartbeatIntervalMs = 100;
        }

        return config;
    }
}
