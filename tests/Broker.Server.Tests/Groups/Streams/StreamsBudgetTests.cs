using Broker.Protocol;
using Broker.Server.Groups.Consumer;
using Xunit;

namespace Broker.Server.Tests.Groups.Streams;

public sealed class StreamsBudgetTests
{
    [Theory]
    [InlineData("groups", 3000, 1)]
    [InlineData("members", 1, 15_000)]
    public async Task A_topology_beyond_a_budget_is_refused_before_its_source_exists(
        string budget, int stores, int tasks)
    {
        using var bench = new CoordinatorBench(new(configured: new Dictionary<string, long> { [budget] = 1 << 20 }));
        bench.Group.Lead(1);
        string changelogs = string.Join(' ', Enumerable.Range(0, stores).Select(i => $"#log{i}"));

        Assert.Equal(ErrorCode.PolicyViolation, await JoinAsync($"in +r; -r:{tasks} {changelogs}"));
        Assert.Equal(0, bench.Coordinator.Bytes);
        Assert.Equal(ErrorCode.None, await JoinAsync("in +r; -r #log"));

        async Task<ErrorCode> JoinAsync(string topology)
        {
            Task<HeartbeatResult> joined =
                bench.Coordinator.HeartbeatAsync("g", TestTopology.Join("m", "p", TestTopology.Parse(topology)));
            bench.Group.TakeProposals();
            bench.Group.CommitAll();
            return (await joined).Error;
        }
    }
}
