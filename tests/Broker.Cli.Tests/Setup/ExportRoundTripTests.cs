using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Testing;
using Broker.Workflows.Setup;
using Broker.Yaml;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup;

/// <summary>Whatever names and values the broker accepts, an export carries them to another cluster.</summary>
[Trait("Tier", "Default")]
public sealed class ExportRoundTripTests
{
    [Fact]
    public async Task An_export_changes_nothing_in_its_cluster_and_makes_an_empty_cluster_equal()
    {
        foreach (int seed in Search.Seeds(Tier.IsFull ? 12 : 2))
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"seed {seed}");
            await using TestCluster cluster = await StartAsync();
            await using BrokerClient client = await cluster.ConnectAsync(Token);
            await new OddResources(client, new Random(seed), Token).CreateAsync(rounds: 25);
            await RoundTripAsync(client);
        }
    }

    [Fact]
    public async Task An_export_carries_the_largest_values_and_names_that_look_like_other_names()
    {
        await using TestCluster cluster = await StartAsync();
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await new OddResources(client, new Random(1), Token).CreateEdgeCasesAsync();

        await RoundTripAsync(client);
    }

    private static Task<TestCluster> StartAsync() => TestCluster.StartAsync(
        new TestClusterOptions
        {
            Brokers = 1,
            Settings = { ["authorizer.class.name"] = "StandardAuthorizer", ["super.users"] = "User:ANONYMOUS" },
        },
        Token);

    private static async Task RoundTripAsync(BrokerClient client)
    {
        string[] expected = await OddResources.ListAsync(client, Token);
        SetupExport read = await SetupExport.ReadAsync(client, SetupScope.Everything, Token);
        JsonObject export = read.ToDocument();
        string[] omissions = [.. read.Notes.Where(note => note.Contains("not exported", StringComparison.Ordinal))];
        Assert.True(omissions.Length == expected.Count(OddResources.Omitted), string.Join('\n', omissions));
        foreach (string file in (string[])[YamlOutput.Of(export), Json.Line(export)])
        {
            SetupPlan same = await client.PlanAsync(file, Pruning);
            Assert.True(same.Changes is [], same.Text());

            await using TestCluster empty = await StartAsync();
            await using BrokerClient other = await empty.ConnectAsync(Token);

            // The policies name dead-letter exchanges that do not exist, which needs consent.
            await other.ApplyAsync(file, Accepting);
            string[] copied = await OddResources.ListAsync(other, Token);
            string[] differences =
            [
                .. expected.Except([.. copied, OddResources.Omitted])
                    .Select(each => $"missing: {JsonEncodedText.Encode(each)}"),
                .. copied.Except(expected).Select(each => $"added: {JsonEncodedText.Encode(each)}"),
            ];
            Assert.True(differences is [], string.Join('\n', differences));
        }
    }
}
