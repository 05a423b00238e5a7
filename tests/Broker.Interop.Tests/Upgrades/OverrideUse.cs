using Broker.Client;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// What feature level 13 stores: a config that overrides a declared queue's TTL of 0, a default queue type, a policy
/// with a lookahead, a connection limit and a quota on partition changes. Each round adds a message that must stay.
/// </summary>
internal sealed class OverrideUse(string oldExecutable) : IFeatureUse
{
    private const string Queue = "desk.calls";

    private const string Setup = """
        cluster: { configs: { max.connection.creation.rate: 100000 } }
        vhosts: [{ name: desk, defaultQueueType: quorum }]
        declaredQueues:
          - { name: calls, vhost: desk, arguments: { x-message-ttl: 0 } }
          - { name: notes, vhost: desk }
        policies: [{ name: others, vhost: desk, pattern: "^n(?!ever)", definition: { message-ttl: 60000 } }]
        quotas: [{ clientId: desk, controller_mutation_rate: 10 }]
        """;

    public async Task CreateAsync(Round round)
    {
        await RunAsync(round, oldExecutable, Setup, "apply", "-", "--yes");
        await RunAsync(round, oldExecutable, "", "queue", "configure", Queue, "--ttl", "1d");
    }

    public async Task RunAsync(Round round)
    {
        await RunAsync(round, Tree.Executable, Setup, "apply", "-", "--check");
        var notes = await round.Client.Queues.DescribeUsageAsync("desk.notes", round.Token);
        Assert.Equal(60_000, notes?.Policies?.TtlMs);

        await round.SendAsync(Queue, round.Own("kept"));
        Assert.Equal(Enumerable.Range(0, round.Number + 1).Select(at => $"kept {at}"), await round.PeekAsync(Queue));
    }

    private static Task<string> RunAsync(Round round, string executable, string input, params string[] arguments) =>
        ChildProcess.RunAsync(executable, [.. arguments, "-b", round.Cluster.Bootstrap], input);
}
