using Broker.Client;
using Broker.Metadata;
using Broker.Model;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Tests.Backups;

namespace Broker.Tiering.Tests.Sites;

[Trait("Tier", "Default")]
public sealed class UnequalSiteTests
{
    private const string Inherited = "inherited.settings";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_site_with_a_shorter_retention_keeps_the_old_one_until_an_operator_drops_it(bool failsOver)
    {
        await using var sites = new TwoSites((1, ["log.retention.ms=-1"]), (1, ["offsets.retention.minutes=5"]));
        await sites.StartAsync();
        await using BrokerClient client = sites.Connect();
        await client.Admin.CreateTopicAsync("ledger", new() { Partitions = 1 }, Token);
        await client.Protections.AddAsync(new("ledger"), token: Token);
        await sites.Files.NextPointAsync();
        await sites.UntilSurveyAsync("the standby", survey => survey.IsCovered);

        await (failsOver ? sites.FailOverAsync("b") : sites.SwitchAsync("b"));
        await sites.UntilServingAsync(sites.B);

        var options = sites.B[0].Node!.Host!.Options;
        Assert.Equal("-1", options.Topics.Configs.Values["retention.ms"]);
        Assert.Equal(sites.A[0].Options.Offsets.Retention, options.Offsets.Retention);
        Assert.Contains(
            $"log.retention.ms (604800000 on broker {sites.B[0].Options.Id}; the cluster keeps -1)",
            Warnings(sites.B[0]));
        var refused = await Assert.ThrowsAsync<RequestException>(() => DropAsync(client));
        Assert.Contains("ledger", refused.Message);

        await client.Protections.RemoveAsync(new("ledger"), Token);
        await DropAsync(client);
        Assert.Equal("604800000", sites.B[0].Node!.Host!.Options.Topics.Configs.Values["retention.ms"]);
        Assert.DoesNotContain(Inherited, Warnings(sites.B[0]));
    }

    [Fact]
    public async Task A_failover_keeps_the_backup_history_and_extends_the_brokers_default_retention()
    {
        const string Retention = "log.retention.ms=10";
        await using var sites = new TwoSites(
            (1, [Retention, "backup.retained.points=120"]), (1, [Retention, "backup.retained.points=500"]));
        await sites.StartAsync();
        await using BrokerClient client = sites.Connect();
        await client.Admin.CreateTopicAsync("orders", new() { Partitions = 1 }, Token);
        await sites.Files.NextPointAsync();
        await sites.UntilReadyAsync("b");

        await TwoSites.KillAsync(sites.A);
        await sites.FailOverAsync("b");
        await sites.UntilServingAsync(sites.B);

        var backup = sites.B[0].Node!.Host!.Options.Backup;
        Assert.Equal((500, 24, 7), (backup.RetainedPoints, backup.RetainedHours, backup.RetainedDays));
        Assert.True(backup.RetentionExtension > TimeSpan.Zero);
    }

    [Fact]
    public async Task A_move_to_a_smaller_site_and_back_leaves_the_cluster_as_it_was()
    {
        await using var sites = new TwoSites((3, ["log.cleanup.policy=compact"]), (1, []));
        await sites.StartAsync();
        await using BrokerClient client = sites.Connect();
        await client.Admin.CreateTopicAsync(
            "safe", new() { Partitions = 2, Configs = Configs("min.insync.replicas", "2") }, Token);
        await client.Admin.CreateTopicAsync("placed", new() { Partitions = 1, ReplicationFactor = 1 }, Token);
        foreach (int broker in (int[])[2, 3])
            await client.Admin.ReassignAsync("placed", 0, [new(broker)], Token);
        await client.BrokerConfigs.AlterAsync(new BrokerId(2), Configs("log.retention.ms", "-1"), [], Token);
        await sites.UntilAsync(
            "the move", () => ImageOf(sites.A).Topics["placed"].Partitions[0].Replicas is [{ Value: 3 }]);
        string before = Describe(ImageOf(sites.A));

        // This one must not return: the other site has kept what it would delete.
        await client.BrokerConfigs.AlterAsync(new BrokerId(3), Configs("log.retention.bytes", "9000000"), [], Token);
        await sites.UntilReadyAsync("b");
        await sites.UntilSurveyAsync("the shortfall", survey => survey.Review(survey.Find("b")).Shortfalls
            .Contains("site 'b' has 1 broker(s), so replication factors are lowered to that"));
        Assert.False((await sites.Operations.SurveyAsync(Token)).IsCovered);

        await sites.SwitchAsync("b");
        await using (var producer = client.CreateProducer<string, string>())
            await producer.SendAsync(new("safe", "key", ""), Token);
        Assert.Equal("compact", sites.B[0].Node!.Host!.Options.Topics.Configs.Values["cleanup.policy"]);
        Assert.Equal("-1", sites.B[0].Node!.Host!.Options.Topics.Configs.Values["retention.ms"]);
        await sites.SwitchAsync("a");

        Assert.Equal(before, Describe(ImageOf(sites.A)));
        Assert.Single(await BackupSite.ReadAsync(client, "safe", 2));

        static string Describe(ClusterImage image) => string.Join('\n', [
            .. image.BrokerConfigs.Select(each => $"{each.Key}: {string.Join(',', each.Value)}"),
            .. from name in (string[])["safe", "placed"]
               from partition in image.Topics[name].Partitions
               select $"{string.Join(',', image.Topics[name].Configs)} on {string.Join(',', partition.Target.Order())}"
                   + $", pinned: {partition.IsPinned}",
        ]);
    }

    [Fact]
    public async Task A_restore_keeps_the_longer_retention_and_refuses_a_broker_that_its_plan_does_not_cover()
    {
        using var site = new BackupSite();
        site.Settings["log.retention.ms"] = site.Settings["log.cleaner.min.compaction.lag.ms"] = "999999999999";
        await using (TestCluster old = await site.StartAsync("old", 1))
            await site.NextPointAsync();

        site.Settings.Remove("log.retention.ms");
        ClusterRestore first = await site.PlanAsync("new", 1, 2, new() { Force = true });
        await first.RunAsync(_ => { }, null, Token);
        site.Settings.Remove("log.cleaner.min.compaction.lag.ms");
        ClusterRestore second = await site.PlanAsync("new", 2, 2, new() { Force = true });

        Assert.Equal("log.retention.ms=999999999999", first.Plan.Inherited);
        Assert.Contains(
            "log.cleaner.min.compaction.lag.ms=999999999999", first.Plan.Image.ConfigsOf(BrokerId.None)[Inherited]);
        var refused = await Assert.ThrowsAsync<BackupException>(() => second.RunAsync(_ => { }, null, Token));
        Assert.Contains("Set log.cleaner.min.compaction.lag.ms=999999999999 in its", refused.Message);
    }

    private static Dictionary<string, string?> Configs(string key, string value) => new() { [key] = value };

    private static ClusterImage ImageOf(SiteBroker[] site) =>
        site.Select(host => host.Node!.Cluster!.Image).MaxBy(image => image.Index)!;

    private static string Warnings(SiteBroker host) => string.Join('\n', host.Node!.Host!.Health.Current());

    private static Task DropAsync(BrokerClient client) =>
        client.BrokerConfigs.AlterAsync(null, new Dictionary<string, string?>(), [Inherited], Token);
}
