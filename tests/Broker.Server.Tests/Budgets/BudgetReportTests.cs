using System.Threading.Channels;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Monitoring;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Security.Peers;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Budgets;

/// <summary>Only the follower's budget is full. It fills between two periodic reports.</summary>
public sealed class BudgetReportTests
{
    private const long Limit = 1_000_000;
    private const long EntryBytes = 500;

    [Theory]
    [InlineData("groups", 2)]
    [InlineData("total", 2)]
    [InlineData("total", 5)]
    public void Floods_on_a_leader_leave_some_of_a_followers_reserve(string name, int floods)
    {
        (StateBudgets leader, StateBudgets follower) = (new(), Small(name));
        StateBudget full = follower.All.Single(budget => budget.Name == name);
        full.Filled += () => leader.All.Single(budget => budget.Name == name).SetPeers([full.Report()]);
        follower.Groups.Add("first", Limit);

        for (int i = 0; i < floods; i++)
        {
            while (leader.Groups.Allows($"flood {i}", EntryBytes, isExisting: false))
                Array.ForEach([leader, follower], broker => broker.Groups.Add($"flood {i}", EntryBytes));
        }

        Assert.InRange(full.Used, Limit * 110 / 100, Limit * 120 / 100);
        Assert.All([leader, follower], broker => Assert.Null(broker.Groups.Admit("payments", EntryBytes, false)));
    }

    [Fact]
    public async Task Growth_into_the_reserve_is_reported_early_but_at_a_limited_rate()
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromMinutes(1));
        await using SecuredMesh follower = new(1, ""), leader = new(2, "");
        var reported = Channel.CreateUnbounded<long>();
        leader.Mesh.Serve(BudgetMonitor.OwnersCall, (_, reports) =>
        {
            reported.Writer.TryWrite(reports.Single(report => report.Limit == Limit).Used);
            return default(NoBody);
        });
        follower.Mesh.ClusterLevel = () => FeatureLevel.Newest;
        follower.Mesh.SetPeers([new(new BrokerId(2), leader.Address)]);
        while (follower.Mesh.SessionWith(new BrokerId(2)) is null)
            await Task.Delay(10, timeout.Token);
        StateBudgets budgets = Small("groups");
        var time = new FakeTimeProvider();
        using var monitor = new BudgetMonitor(budgets, new FakeCluster(), follower.Mesh, time, NullLogger.Instance);

        for (long used = Limit; used <= Limit * 125 / 100; used += Limit / 100)
        {
            budgets.Groups.Add("flood", used - budgets.Groups.Used - (Limit / 200));
            budgets.Groups.Add("flood", Limit / 200);
            time.Advance(BudgetMonitor.MinInterval);
            Assert.Equal(used, await reported.Reader.ReadAsync(timeout.Token));
        }

        budgets.Groups.Add("flood", -budgets.Groups.Used);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(0, await reported.Reader.ReadAsync(timeout.Token));
    }

    private static StateBudgets Small(string name) => new(configured: new Dictionary<string, long> { [name] = Limit });
}
