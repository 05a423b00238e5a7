using Broker.Client;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Sites;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Backups;

namespace Broker.Tiering.Tests.Sites;

/// <summary>The last objects of a lost region are listed, but cannot be read.</summary>
[Trait("Tier", "Default")]
public sealed class UnreadableObjectTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("")]
    [InlineData("backup/data/")]
    public async Task A_failover_uses_the_newest_intact_point_and_rescue_returns_the_rest(string prefix)
    {
        await using var sites = new TwoSites(1);
        string[] lost = [];
        sites.B[0].Wrap = store => new LaggingRegionStore(store, key => Volatile.Read(ref lost).Contains(key));
        await sites.StartAsync();
        await using BrokerClient client = sites.Connect();
        await sites.UntilReadyAsync("b");
        BackupPoint intact = await WriteAsync(sites.Files, client);
        await TwoSites.KillAsync(sites.A);
        Volatile.Write(ref lost, await ListLastAsync(sites.Files, intact, prefix));
        var operations = new SiteOperations(
            new LaggingRegionStore(sites.Files.Archive.Store, lost.Contains), TimeProvider.System, new Random());

        var refused = await Assert.ThrowsAsync<BackupException>(
            () => operations.FailOverAsync(new("b", null, Force: true, AcceptsLoss: false), Token));
        (BackupPoint accepted, string? problem) = await operations.PlanFailoverAsync(
            await operations.SurveyAsync(Token), new("b", null, Force: true, AcceptsLoss: true), Token);
        SiteRecord done =
            await operations.FailOverAsync(new("b", accepted.Number, Force: true, AcceptsLoss: false), Token);

        Assert.Null(problem);
        Assert.Contains($"add --point {accepted.Number}, which loses", refused.Message);
        Assert.Equal(["kept"], (await BackupSite.ReadAsync(client, "orders")).Select(each => each.Key));
        Assert.Equal(["lost"], await sites.RescueAsync(sites.A, "orders"));
        await sites.UntilSurveyAsync("a point of the new site", survey => survey.Point!.Cluster == done.Cluster);
    }

    [Fact]
    public async Task A_failover_that_cannot_read_its_point_starts_again_from_another()
    {
        await using var sites = new TwoSites(1);
        string[] lost = [];
        sites.B[0].Wrap = store => new LaggingRegionStore(store, key => Volatile.Read(ref lost).Contains(key));
        await sites.StartAsync();
        await using BrokerClient client = sites.Connect();
        await sites.UntilReadyAsync("b");
        BackupPoint intact = await WriteAsync(sites.Files, client);
        await TwoSites.KillAsync(sites.A);

        // The operator's host can read all objects.
        Volatile.Write(ref lost, await ListLastAsync(sites.Files, intact, "backup/"));
        Task stuck = sites.FailOverAsync("b");
        await sites.UntilAsync("the failure", () => sites.B[0].Node!.NotReadyReason?.Contains("has failed") == true
            && File.Exists(sites.Files.PathOf(BackupSite.Bucket, "sites", "log", "000000000002")));

        // The readiness probe is anonymous, so only the host's report has the cause.
        HostReports reports = new(sites.Files.Archive.Store, TimeProvider.System);
        await sites.UntilAsync("the cause", async () => (await reports.ReadSiteAsync("b", Token))
            .Any(host => host.Problem?.Contains("region is down") == true));
        await sites.Operations.FailOverAsync(new("b", intact.Number, Force: false, AcceptsLoss: false), Token);
        await stuck;

        Assert.Equal(["kept"], (await BackupSite.ReadAsync(client, "orders")).Select(each => each.Key));
        Assert.Equal(["lost"], await sites.RescueAsync(sites.A, "orders"));
    }

    [Fact]
    public async Task A_restore_names_the_newest_intact_point_and_works_from_it()
    {
        using var site = new BackupSite();
        BackupPoint intact;
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient writer = await old.ConnectAsync(Token))
            intact = await WriteAsync(site, writer);
        var store = new LaggingRegionStore(site.Archive.Store, (await ListLastAsync(site, intact, "")).Contains);

        var refused = await Assert.ThrowsAsync<BackupException>(() => site.PlanAsync("new", 1, 1, new(), store));
        RestoreRequest request = new() { Point = intact.Number, Force = true };
        await (await site.PlanAsync("new", 1, 1, request, store)).RunAsync(_ => { }, null, Token);

        Assert.Contains($"add --point {intact.Number}, which loses", refused.Message);
        await using TestCluster restored = await site.StartAsync("new", 1);
        await using BrokerClient client = await restored.ConnectAsync(Token);
        Assert.Equal(["kept"], (await BackupSite.ReadAsync(client, "orders")).Select(each => each.Key));
    }

    /// <summary>Returns a point that has the first of two records.</summary>
    private static async Task<BackupPoint> WriteAsync(BackupSite site, BrokerClient client)
    {
        await client.Admin.CreateTopicAsync("orders", new() { Partitions = 1 }, Token);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "kept", ""), Token);
        BackupPoint intact = await site.NextPointAsync();
        await producer.SendAsync(new("orders", "lost", ""), Token);
        await site.NextPointAsync();
        return intact;
    }

    /// <summary>The objects of the later points, the last claim and the last report, under a prefix.</summary>
    private static async Task<string[]> ListLastAsync(BackupSite site, BackupPoint intact, string prefix)
    {
        string[] keys = [.. (await site.Archive.Store.ListAllAsync("", Token)).OrThrow().Select(each => each.Key)];
        return
        [
            .. keys.Where(key => BackupObject.PointOf(key) > intact.Number
                    || (key.StartsWith("backup/points/", StringComparison.Ordinal)
                        && string.CompareOrdinal(key, BackupArchive.KeyOf(intact.Number)) > 0))
                .Append(keys.Last(key => key.StartsWith("owner/claims/", StringComparison.Ordinal)))
                .Append("sites/hosts/a/leader").Where(key => key.StartsWith(prefix, StringComparison.Ordinal)),
        ];
    }
}
