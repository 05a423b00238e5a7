using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;
using Broker.Server.Health;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Cluster;

public sealed class RunbookCommandTests(CliFixture cli)
{
    /// <summary>These concern a whole broker or the object store. Any other condition must list resources.</summary>
    private const string WithoutResources =
        "backup_cleanup_failing backup_history_incomplete backup_unverified broker_isolated broker_returned "
        + "broker_slow budget_nearly_used catching_up certificate_problem clock_skew data_rolled_back deletion_paused "
        + "disk_hung disk_reserve_exhausted disk_slow disk_usage_high duplicate_broker memory_pressure peer_port_open "
        + "quorum_lost recent_crash remote_storage_not_owned remote_storage_slow remote_storage_unavailable "
        + "retention_extended schema_import_idle schema_registry_unavailable";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_condition_has_an_entry_and_lists_its_resources()
    {
        var options = new TestClusterOptions { Brokers = 1, Amqp = true, HttpApi = true, RemoteStorage = true };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        HealthConditions health = cluster[1].Node.Services!.Health;

        // The source adds the conditions of sites, and those that the check derives from all brokers' reports.
        string source = string.Concat(Checkout.Sources("src").Select(Checkout.Read));
        string[] conditions =
        [
            .. health.Kinds.Select(each => each.Kind)
                .Union(Find(@"(?:Condition(?: =|:)|ealth\.Add(?:Own)?\()\s*""([a-z]+_\w+)""", source)),
        ];
        string[] listed = [.. Find(@"(?m)^([a-z][\w-]+) ", (await cli.RunAsync("runbook")).Success())];

        Assert.Equal(WithoutResources.Split(' '), health.KindsWithoutResources.Order(StringComparer.Ordinal));
        Assert.Empty(conditions.Except(listed));
        Assert.Empty(listed.Where(name => name.Contains('_')).Except(conditions));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (string name in listed.Union(Find(@"`broker runbook ([\w-]+)`", source)))
        {
            string json = await http.GetStringAsync(new Uri(cluster[1].HttpUrl, $"/api/v1/runbooks/{name}"), Token);
            string text = $"{JsonNode.Parse(json)!["text"]}";
            Assert.True(text.Length > 80, name);
            Assert.DoesNotMatch(@"\]\(|```|\|--|\*\*", text);
        }

        static IEnumerable<string> Find(string pattern, string text) =>
            Regex.Matches(text, pattern).Select(match => match.Groups[1].Value);
    }

    [Fact]
    public async Task An_entry_has_only_its_rows_and_its_references_can_be_followed()
    {
        string full = (await cli.RunAsync("runbook", "queue_full")).Success();
        Assert.Contains("A partition refuses writes at its limit", full);
        Assert.DoesNotContain("queue_held", full);

        string hung = (await cli.RunAsync("runbook", "disk_hung")).Success();
        Assert.Contains("broker runbook hosts#replacing-a-disk", hung);
        Assert.StartsWith("Replacing a disk", (await cli.RunAsync("runbook", "hosts#replacing-a-disk")).Success());
        Assert.StartsWith("An overdue backup", (await cli.RunAsync("runbook", "backup_overdue")).Success());
    }

    [Fact]
    public async Task An_unknown_name_gets_similar_ones()
    {
        CliResult result = await cli.RunAsync("runbook", "full-disk");

        Assert.Equal(2, result.Code);
        Assert.Contains("There is no runbook 'full-disk'. Similar: disk_full.", result.Error);
    }
}
