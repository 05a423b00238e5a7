using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Testing;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup;

public sealed class LargeFileTests
{
    [Theory]
    [InlineData("topics: [{name: a}]")]
    [InlineData("""{"topics": [{"name": "a"}]}""")]
    [InlineData("""{"rabbit_version": "4", "queues": [{"name": "a", "vhost": "/"}]}""")]
    public void Parsing_stops_before_the_heap_is_full(string text) => Assert.Throws<InsufficientMemoryException>(
        () => SetupFile.Parse("f", text, FileLimits.InCli with { Heap = new(heapBytes: 1) }));

    [Fact]
    [Trait("Tier", "Default")]
    public async Task Ten_thousand_policies_are_one_change()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);

        Assert.Contains("at most 10000 policies", await client.RefusalAsync(Policies(10_001)));
        Assert.Contains("10000 to create", await client.ApplyAsync(Policies(10_000)));
        Assert.Contains("10000 to delete", await client.ApplyAsync("policies: []", Pruning));

        static string Policies(int count) => "policies:\n" + string.Concat(Enumerable.Range(0, count)
            .Select(i => $"- {{name: p{i}, pattern: '^queue-{i}$', definition: {{max-length: 1000}}}}\n"));
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task A_large_request_needs_permissions_and_an_operation_that_takes_it()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.ApplyAsync("users: [{name: guest, passwordEnv: A}]");
        await using BrokerClient guest = BrokerClient.Create(
            cluster.ClientOptions with { Sasl = new() { Username = "guest", Password = "secret-A" } });
        ProposedChange[] changes = [.. Enumerable.Range(0, 10_000)
            .Select(i => new ProposedChange(ProposedChange.Purge, ProposedChange.Topic, $"t{i}"))];
        PolicyName[] huge = [new(new('p', 16 << 20))];

        Assert.Equal(10_000, (await admin.Protections.ReviewAsync(changes, Token)).Count);
        Assert.Equal(
            ErrorCode.ClusterAuthorizationFailed,
            (await Assert.ThrowsAsync<RequestException>(() => guest.Protections.ReviewAsync(changes, Token))).Code);
        await AssertExceedsAsync(16 << 20, () => admin.Exchanges.ChangePoliciesAsync(new([], huge), Token));
        await AssertExceedsAsync(256 << 10, () => admin.Teams.RemoveAsync(new('t', 256 << 10), Token));

        static async Task AssertExceedsAsync(int limit, Func<Task> request) =>
            Assert.Contains($"exceeds {limit} bytes", (await Assert.ThrowsAsync<RequestException>(request)).Message);
    }
}
