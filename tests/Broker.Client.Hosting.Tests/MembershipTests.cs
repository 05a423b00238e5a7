using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class MembershipTests
{
    [Theory]
    [InlineData(RebalanceProtocol.Consumer, AssignmentStrategy.Default)]
    [InlineData(RebalanceProtocol.Classic, AssignmentStrategy.Range)]
    [InlineData(RebalanceProtocol.Classic, AssignmentStrategy.CooperativeSticky)]
    public async Task Rebalances_repeat_and_reorder_nothing(RebalanceProtocol protocol, AssignmentStrategy assignor)
    {
        await using Scenario test = await CreateAsync(partitions: 4);
        await test.SendAsync(0, 20_000, keys: 13);
        HandlerOptions options = new()
        {
            MaxBufferedRecords = 40,
            Consumer = new() { Protocol = protocol, Assignor = assignor },
        };
        IHost first = await test.StartAsync(options, (record, token) => Task.Delay(20 + (record.Value % 13), token));
        await Until(() => test.Handled.Count > 20);
        int bySecond = 0;
        await test.StartAsync(options, (_, _) => Task.FromResult(Interlocked.Increment(ref bySecond)));
        await Until(() => bySecond > 0);
        await first.StopAsync(Token);
        await test.UntilCommitted(20_000);

        Assert.Equal(Enumerable.Range(0, 20_000), test.Handled.Order());
        Assert.All(test.Handled.GroupBy(value => value % 13), key => Assert.Equal(key.Order(), key));
    }

    [Fact]
    public async Task Handlers_continue_when_the_coordinator_is_killed()
    {
        await using Scenario test = await CreateAsync(partitions: 3, brokers: 3);
        await test.SendAsync(0, 500);
        TaskCompletionSource killed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await test.StartAsync(new(), (record, _) => record.Value < 250 ? Task.CompletedTask : killed.Task);
        await Until(() => !test.Handled.IsEmpty);
        await test.Cluster[(await test.Client.Groups.DescribeAsync("workers", Token)).Coordinator.Value].KillAsync();
        killed.SetResult();
        await test.SendAsync(500, 500);
        await test.UntilCommitted(1000);

        Assert.Equal(Enumerable.Range(0, 1000), test.Handled.Order());
    }

    [Fact]
    public async Task A_host_starts_without_the_cluster_and_cancels_handlers_when_its_session_expires()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 1);
        await test.Cluster[1].KillAsync();
        Task? firstCall = null;
        IHost host = await test.StartAsync(
            new() { Consumer = new() { SessionTimeout = TimeSpan.FromSeconds(1) } },
            (_, token) => firstCall is null ? firstCall = Task.Delay(Timeout.Infinite, token) : Task.CompletedTask);
        await UntilHealth(host, "the cluster is unavailable");
        await test.Cluster.HealAsync(Token);
        await Until(() => firstCall is not null);

        await test.Cluster[1].KillAsync();
        await Until(() => firstCall!.IsCanceled);
        await test.Cluster.HealAsync(Token);
        await test.UntilCommitted(1);
        Assert.Contains(0, test.Handled);
    }
}
