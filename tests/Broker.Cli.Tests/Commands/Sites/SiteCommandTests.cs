using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Sites;
using Broker.Tiering.Stores;
using Xunit;

namespace Broker.Cli.Tests.Commands.Sites;

[Trait("Tier", "Default")]
public sealed class SiteCommandTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_operator_switches_fails_over_and_rescues_and_each_change_is_audited()
    {
        await using var east = new ServedBroker(cli) { With = ["site.name=east"] };
        await using var west =
            new ServedBroker(cli) { Store = east.Store, With = ["site.name=west", "site.standby=true"] };
        await east.StartAsync();
        await west.StartAsync();
        await using BrokerClient client = BrokerClient.Create(ClientOptions.For($"{east.Address},{west.Address}"));
        await client.Admin.CreateTopicAsync("orders", new() { Partitions = 1 }, Token);
        await using var producer = client.CreateProducer<string, string>(new());
        await UntilReadyAsync(east);

        Assert.Contains("Nothing was changed", (await east.RunAsync("site", "switch", "--to=west")).Success());
        CliResult dryRun = await east.RunAsync("site", "switch", "--to=west", "--yes", "--dry-run");
        Assert.Contains("Nothing was changed", dryRun.Success());
        CliResult unknown = await east.RunAsync("site", "switch", "--to=north", "--yes");
        Assert.Equal(1, unknown.Code);
        Assert.Contains("the standby sites are: west", unknown.Error);
        string switched = (await east.RunAsync("site", "switch", "--to=west", "--yes")).Success();
        Assert.Contains("has taken over", switched);
        Assert.Contains("none; the old brokers have checked their logs", switched);
        Assert.Contains("already", (await east.RunAsync("site", "switch", "--to=west", "--yes")).Success());
        await west.LoggedAsync("action=\"SwitchSite\"");

        // A repeated command must not hide what an old broker has not found.
        await UntilReadyAsync(east);
        using (IObjectStore store = ObjectStores.OpenPlain(new() { Url = $"file://{east.Store}" }))
        {
            var comparisons = new Comparisons(store);
            Takeover takeover = (await new SiteLog(store).LatestAsync(null, Token))!.Takeover!;
            Comparison found = Assert.Single(await comparisons.ReadAsync(takeover.FromCluster, Token));
            await comparisons.WriteAsync("east", found with { Records = 2, Partitions = 1 }, Token);
        }

        JsonNode repeated = (await east.RunAsync("site", "switch", "--to=west", "--yes", "--format=json")).Json();
        Assert.NotNull(repeated["lostAfter"]);
        Assert.Contains("has 2 records", (string?)repeated["unprovenBecause"]);

        long point = await west.NextPointAsync();
        await producer.SendAsync("orders", "key", "lost", Token);
        await west.NextPointAsync();
        await west.KillAsync();
        dryRun = await east.RunAsync("site", "failover", "--to=east", $"--point={point}", "--yes", "--dry-run");
        Assert.Contains("Nothing was changed", dryRun.Success());
        JsonNode report = JsonNode.Parse((await east.RunAsync(
            "site", "failover", "--to=east", $"--point={point}", "--yes", "--format=json")).Success())!;
        Assert.Equal("""[{"topic":"orders","partition":0,"endOffset":0}]""", report["partitions"]!.ToJsonString());
        Assert.Equal(point + 1, (long)report["pinnedPoints"]![0]!);
        await east.LoggedAsync("action=\"FailOverSite\"");

        Assert.Equal("lost", $"{JsonNode.Parse((await west.RunAsync("site", "rescue")).Success())!["value"]}");
        Assert.Equal("lost", $"{(await west.RunAsync("site", "rescue", "--format=json")).Json()["value"]}");
        Assert.Equal("key\tlost\n", (await west.RunAsync("site", "rescue", "--format=keyvalue")).Success());
        Assert.Equal(1, (await east.RunAsync("site", "rejoin", "--yes")).Code);
        JsonNode check = (await west.RunAsync("site", "rejoin", "--format=json")).Json();
        Assert.Equal(
            (west.DataDirectory, true, false, 1),
            ((string)check["dataDirectory"]!, (bool)check["retired"]!, (bool)check["deleted"]!,
                (int)check["recordsNotInBackup"]!));
        CliResult refused = await west.RunAsync("site", "rejoin", "--yes");
        Assert.Equal(1, refused.Code);
        Assert.Contains("has 1 record in 1 partition that it has not found in the backup", refused.Error);
        dryRun = await west.RunAsync("site", "rejoin", "--yes", "--dry-run", "--format=json");
        Assert.False((bool)dryRun.Json()["deleted"]!);
        CliResult rejoined = await west.RunAsync("site", "rejoin", "--yes", "--accept-data-loss", "--format=json");
        Assert.True((bool)rejoined.Json()["deleted"]!);
        await east.LoggedAsync("action=\"RejoinSite\"");
    }

    [Fact]
    public async Task A_switch_that_the_active_site_has_not_begun_can_be_cancelled()
    {
        await using var east = new ServedBroker(cli) { With = ["site.name=east"] };
        await east.StartAsync();
        await UntilAsync(async () => (await east.RunAsync("site", "status")).Error.Length == 0);

        // Without a backup point, a command's audit line goes to standard error instead of the broker's log.
        await east.LoggedAsync("Wrote backup point");
        await east.KillAsync();
        using IObjectStore store = ObjectStores.OpenPlain(new() { Url = $"file://{east.Store}" });
        var log = new SiteLog(store);
        SiteRecord active = (await log.LatestAsync(null, Token))!;
        SiteRecord request = active.Next(SitePhase.Requested, DateTimeOffset.UtcNow) with { Target = "west" };
        Assert.Equal(
            """{"site":"east","cancelled":false}""",
            (await east.RunAsync("site", "cancel", "--format=json")).Json().ToJsonString());
        await log.TryAppendAsync(request, Token);

        Assert.StartsWith("would cancel the switch", (await east.RunAsync("site", "cancel", "--dry-run")).Success());
        Assert.Equal(SitePhase.Requested, (await log.LatestAsync(null, Token))!.Phase);
        Assert.StartsWith("Cancelled", (await east.RunAsync("site", "cancel")).Success());
        SiteRecord cancelled = (await log.LatestAsync(null, Token))!;
        request = cancelled.Next(SitePhase.Requested, DateTimeOffset.UtcNow) with { Target = "west" };
        await log.TryAppendAsync(request, Token);
        Assert.True((bool)(await east.RunAsync("site", "cancel", "--format=json")).Json()["cancelled"]!);

        await east.StartAsync();
        await east.LoggedAsync("action=\"CancelSiteSwitch\"");
    }

    [Fact]
    public async Task A_host_that_a_switch_has_stopped_resumes_without_the_store_only_by_force()
    {
        await using var east = new ServedBroker(cli) { With = ["site.name=east"] };
        await east.StartAsync();
        await UntilAsync(async () => (await east.RunAsync("site", "status")).Error.Length == 0);
        await east.KillAsync();
        using IObjectStore store = ObjectStores.OpenPlain(new() { Url = $"file://{east.Store}" });
        SiteRecord closing = (await new SiteLog(store).LatestAsync(null, Token))!
            .Next(SitePhase.Closing, DateTimeOffset.UtcNow) with
        { Target = "west", Vote = ClosingVote.Prepared };
        using var files = new PosixFileSystem();
        new RecoveryFiles(files, east.DataDirectory, RecoveryFiles.SiteFolder).Write("record", closing.Encode());
        Directory.Delete(Path.Combine(east.Store, "sites"), recursive: true);

        CliResult offered = await east.RunAsync("site", "cancel");
        Assert.Equal(1, offered.Code);
        Assert.Contains("'broker site cancel --force' on each host", offered.Error);
        Assert.Contains("Keep site 'west' stopped", (await east.RunAsync("site", "cancel", "--force")).Success());

        await east.StartAsync();
        await using BrokerClient client = BrokerClient.Create(ClientOptions.For(east.Address));
        await client.Admin.CreateTopicAsync("orders", new() { Partitions = 1 }, Token);
    }

    private static Task UntilReadyAsync(ServedBroker host) =>
        UntilAsync(async () => (await host.RunAsync("site", "status")).Code == 0);

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (!await holds())
            await Task.Delay(200, limit.Token);
    }
}
