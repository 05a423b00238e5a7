using Broker.Client;
using Broker.Interop.Tests.Clients;
using Broker.Protocol;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// A policy and a protection. In each round, the old command line saves a plan that raises the policy's TTL, and the
/// new one applies it. Neither may find drift.
/// </summary>
internal sealed class SavedPlanUse(string oldExecutable) : IFeatureUse
{
    private const string Queue = "vault.mail";

    public Task CreateAsync(Round round) => ApplyAsync(round, oldExecutable, SetupOf(-1), "--yes");

    public async Task RunAsync(Round round)
    {
        string plan = Path.Combine(Path.GetDirectoryName(round.Cluster.DataOf(1))!, $"plan-{round.Number}.json");
        await ApplyAsync(round, oldExecutable, SetupOf(round.Number - 1), "--check");
        await ApplyAsync(round, oldExecutable, SetupOf(round.Number), "--save-plan", plan);
        await ApplyAsync(round, Tree.Executable, await File.ReadAllTextAsync(plan, round.Token), "--yes");
        await ApplyAsync(round, Tree.Executable, SetupOf(round.Number), "--check");
        await round.UntilAsync($"the new TTL of {Queue}", async () =>
            (await round.Client.Queues.DescribeUsageAsync(Queue, round.Token))?.Policies?.TtlMs == TtlOf(round.Number));

        await round.SendAsync(Queue, round.Own("kept"));
        RequestException refused = await Assert.ThrowsAsync<RequestException>(
            () => round.Client.Queues.PurgeAsync(Queue, token: round.Token));
        Assert.Equal(ErrorCode.PolicyViolation, refused.Code);
        Assert.Equal(Enumerable.Range(0, round.Number + 1).Select(at => $"kept {at}"), await round.PeekAsync(Queue));
    }

    private static long TtlOf(int round) => 86_400_000 + round;

    private static string SetupOf(int round) => $$"""
        vhosts: [{ name: vault }]
        policies: [{ name: ttl, vhost: vault, pattern: ^mail, definition: { message-ttl: {{TtlOf(round)}} } }]
        declaredQueues: [{ name: mail, vhost: vault }]
        protections: [{ name: vault., prefixed: true }]
        """;

    private static Task<string> ApplyAsync(Round round, string executable, string input, params string[] options) =>
        ChildProcess.RunAsync(executable, ["apply", "-", .. options, "-b", round.Cluster.Bootstrap], input);
}
