using Broker.Client;
using Broker.Testing;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup.Exchanges;

[Trait("Tier", "Default")]
public sealed class TopologyReviewTests
{
    private const string Safe = """
        exchanges:
          - {name: parked, type: fanout}
          - {name: later, type: x-delayed-message, arguments: {x-delayed-type: fanout}}
        declaredQueues: [{name: work}, {name: dead}]
        bindings: [{source: parked, queue: dead}, {source: later, queue: work}]
        policies: [{name: failures, pattern: ^work$, definition: {dead-letter-exchange: parked}}]
        """;

    [Theory]
    [InlineData("exchange: parked}", "exchange: park}", "the dead letters of queue 'work'")]
    [InlineData("{name: dead}", "{name: dead}, {name: q, arguments: {x-dead-letter-exchange: x}}", "of queue 'q'")]
    [InlineData("policies: [", "policies: [{name: p, pattern: ^x, definition: {dead-letter-exchange: x}}, ", "'p'")]
    [InlineData("{source: parked, queue: dead}, ", "", "the dead letters of queue 'work'")]
    [InlineData(", {source: later, queue: work}", "", "the delayed messages in exchange 'later'")]
    [InlineData("definition: {", "definition: {max-length: 2, ", "the oldest messages beyond 2 become dead letters")]
    public async Task A_plan_names_the_loss_that_its_changes_cause_together(string text, string edited, string loss)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync(Safe);
        string file = Safe.Replace(text, edited);

        Assert.Contains(loss, await client.RefusalAsync(file, Defaults with { Prune = true }));
    }

    [Fact]
    public async Task A_plan_that_is_too_large_for_the_review_needs_consent()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);

        // JSON escapes this character with six bytes.
        string note = new('+', 15_000);
        string file = "exchanges:\n" + string.Concat(
            Enumerable.Range(0, 200).Select(i => $"  - {{name: x{i}, arguments: {{note: a{note}}}}}\n"));

        Assert.Contains("the broker could not review", await client.RefusalAsync(file, Defaults));
    }

    [Fact]
    public async Task A_route_that_the_same_plan_builds_is_no_loss()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync(Safe);

        string plan = await client.ApplyAsync(
            Safe.Replace("parked", "failed").Replace("queue: dead", "topic: log") + "\ntopics: [{name: log}]");

        Assert.Contains("exchange 'failed'", plan);
        Assert.DoesNotContain("DISCARDS", plan);
    }
}
