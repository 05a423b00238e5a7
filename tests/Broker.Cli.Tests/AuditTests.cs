using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Cli.Commands;
using Broker.Cli.Commands.Backups;
using Broker.Cli.Tests.Contracts;
using Broker.Client;
using Broker.Model;
using Xunit;

namespace Broker.Cli.Tests;

/// <summary>
/// Offline commands and the registry's routes audit their changes; a new one fails until it is listed. The Chaos
/// suite's <c>AdminCoverage</c> does the same for Kafka APIs, admin operations, HTTP routes and the other commands.
/// </summary>
[Trait("Tier", "Default")]
public sealed class AuditTests(CliFixture cli)
{
    /// <summary>These read, start their own brokers, or write files that belong to no cluster.</summary>
    private const string ChangeNoCluster =
        "^(serve|dev|chaos .*|config check|backup verify|log (dump|verify)|tls create|schema .*"
        + "|deploy (prepare|install)|runbook|completion)$";

    /// <summary><see cref="Commands.Sites.SiteCommandTests"/> checks the audit of these.</summary>
    private const string OfSites = "^site (status|rescue|switch|cancel|failover|rejoin)$";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_offline_change_reaches_the_audit_log_and_a_refused_prune_deletes_nothing()
    {
        await using var broker = new ServedBroker(cli);
        await broker.StartAsync();
        await using BrokerClient client = BrokerClient.Create(ClientOptions.For(broker.Address));
        await client.Admin.CreateTopicAsync("orders", new() { Partitions = 1 }, Token);
        await using (var producer = client.CreateProducer<string, string>(new()))
            await producer.SendAsync("orders", "key", "value", Token);
        long pinned = await broker.NextPointAsync();
        HashSet<string> ran = [];

        await RunAsync("backup pin", "PinBackup", $"--point={pinned}");
        await client.Admin.DeleteRecordsAsync(new("orders", 0), new Offset(1), Token);
        await broker.NextPointAsync();
        long[] points = broker.Points;
        CliResult refused = await broker.RunAsync("backup", "prune", "--deleted-records", "--yes");
        Assert.Equal(1, refused.Code);
        Assert.Contains($"unpin --point {pinned}", refused.Error);
        Assert.Empty(points.Except(broker.Points));

        await RunAsync("backup unpin", "UnpinBackup", $"--point={pinned}");
        await RunAsync("backup prune", "EraseRecords", "--deleted-records", "--yes");
        await RunAsync("backup prune", "PruneBackups", "--yes");
        await broker.KillAsync();
        JsonNode listed = JsonNode.Parse((await broker.RunAsync("backup", "list", "--format=json")).Success())!;
        await RunAsync(
            "remote-storage claim", "ClaimRemoteStorage", $"--cluster={listed["point"]!["cluster"]}", "--force");
        await broker.KillAsync();
        Directory.Delete(broker.DataDirectory, recursive: true);
        (await broker.RunAsync("restore", "--yes", "--force", "--dry-run")).Success();
        Assert.False(Directory.Exists(broker.DataDirectory));
        await RunAsync("restore", "RestoreCluster", "--yes", "--force");
        await broker.KillAsync();
        await RunAsync("recover", "RecoverCluster", "--survivors=1", "--accept-data-loss", "--without-backup");

        Assert.Equal(
            ran.Order(),
            CommandList.All().Where(each => each.Command is PinBackupCommand
                    or (not ClientCommand and { Subcommands.Count: 0 }))
                .Select(each => each.Name).Where(name => !Regex.IsMatch(name, $"{ChangeNoCluster}|{OfSites}"))
                .Order());

        async Task RunAsync(string command, string action, params string[] options)
        {
            ran.Add(command);
            (await broker.RunAsync([.. command.Split(' '), .. options])).Success();
            await broker.StartAsync();
            await broker.LoggedAsync($"action=\"{action}\"");
        }
    }

    [Fact]
    public async Task Every_change_to_the_registry_is_audited()
    {
        const string Schema = """{"schema":"\"int\""}""";
        (string Method, string Path, string Body, string? Action)[] routes =
        [
            ("POST", "subjects/s/versions", Schema, "RegisterSchema"),
            ("POST", "subjects/s", Schema, null),
            ("POST", "compatibility/subjects/s/versions", Schema, null),
            ("POST", "compatibility/subjects/s/versions/1", Schema, null),
            ("PUT", "config/s", """{"compatibility":"NONE"}""", "AlterSchemaConfig"),
            ("DELETE", "config/s", "", "DeleteSchemaConfig"),
            ("PUT", "mode/s", """{"mode":"READONLY"}""", "AlterSchemaMode"),
            ("DELETE", "mode/s", "", "DeleteSchemaMode"),
            ("DELETE", "subjects/s/versions/1", "", "DeleteSchemaVersion"),
            ("DELETE", "subjects/s?permanent=true", "", "DeleteSubject"),
        ];
        string source = Checkout.Read("src/Broker.SchemaRegistry/Rest/RestRoutes.cs");
        Assert.Equal(Regex.Count(source, """\("(POST|PUT|PATCH|DELETE)", """), routes.Length);

        await using var broker = new ServedBroker(cli);
        await broker.StartAsync();
        foreach ((string method, string path, string body, string? action) in routes)
        {
            await broker.SendAsync(method, $"{broker.RegistryUrl}/{path}", body);
            if (action is not null)
                await broker.LoggedAsync($"action=\"{action}\" resource=\"Subject:s\"");
        }
    }
}
