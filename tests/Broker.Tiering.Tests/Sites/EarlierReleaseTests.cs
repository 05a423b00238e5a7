using Broker.Client;
using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Sites;
using Broker.Tiering.Tests.Backups;

namespace Broker.Tiering.Tests.Sites;

/// <summary>Moves and restores from the points and site records of earlier releases, which the tests write.</summary>
[Trait("Tier", "Default")]
public sealed class EarlierReleaseTests
{
    private const string Backlog = "legacy.amqp.keep.backlog";
    private const int Partitions = 3;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_standby_with_a_point_below_the_floor_is_ready_but_reports_a_problem()
    {
        await using var sites = new TwoSites(1);
        await LoseActiveSiteAsync(sites, BelowFloor);

        StandbySite standby = await StartStandbyAsync(sites);

        Assert.Contains("a switch needs level 13", standby.Hosts[0].Problem);
        Assert.Null(standby.FailoverProblem ?? standby.QuorumProblem);
        await sites.UntilAsync("readiness", () => sites.B[0].Node!.NotReadyReason is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_standby_completes_a_move_that_an_earlier_release_recorded(bool isSwitch)
    {
        await using var sites = new TwoSites(1);
        BackupPoint point = await LoseActiveSiteAsync(sites, BelowFloor);
        StandbySite standby = await StartStandbyAsync(sites);
        var log = new SiteLog(sites.Files.Archive.Store);
        SiteRecord active = (await log.LatestAsync(null, Token))!;
        RestoreRecord restore = await log.PlanPromotionAsync(active, standby, point, point.Time, new Random(), Token);

        await log.TryTransferAsync(
            active, "b", new(active.Site, active.Cluster, isSwitch, restore with { Hosts = [] }), point, Token);

        await sites.UntilAsync("the promotion", () =>
        {
            Assert.DoesNotContain("promotion has failed", sites.B[0].Node!.NotReadyReason ?? "");
            return sites.B[0].IsServing && !sites.B[0].Node!.IsStandby;
        });
        await AssertAllRecordsAsync(sites);
    }

    [Fact]
    public async Task A_host_that_missed_the_promotion_of_an_earlier_release_keeps_its_only_replicas()
    {
        await using TwoSites sites = await TwoSites.StartAsync(3);
        await WriteAsync(sites);
        await sites.UntilReadyAsync("b");
        await TwoSites.KillAsync([.. sites.A, sites.B[2]]);
        await sites.Operations.FailOverAsync(new("b", null, Force: true, AcceptsLoss: true), Token);
        var log = new SiteLog(sites.Files.Archive.Store);
        SiteRecord active = (await log.LatestAsync(null, Token))!;
        Takeover old = active.Takeover! with { Restore = active.Takeover.Restore with { Hosts = [] } };
        Assert.True(await log.TryAppendAsync(active with { Number = active.Number + 1, Takeover = old }, Token));

        sites.B[2].Start();

        await sites.UntilAsync("the start", () => sites.B[2].IsServing && !sites.B[2].Node!.IsStandby);
        Assert.Contains(
            Directory.GetFiles(sites.B[2].Options.DataDirectory, "*.log", SearchOption.AllDirectories),
            file => File.ReadAllText(file).Contains("only-replica"));
        await AssertAllRecordsAsync(sites);
    }

    // The hosts of a site may differ in their release, and all must write the same metadata.
    [Theory]
    [InlineData(9, false)]
    [InlineData(12, true)]
    public async Task The_plan_for_a_record_of_an_earlier_release_is_that_releases(int level, bool extendsRetention)
    {
        await using var sites = new TwoSites(1);
        BackupPoint point = await LoseActiveSiteAsync(sites, image => BelowFloor(image) with
        {
            Level = level,
            Topics = image.Topics.SetItem("t", Replicated(image.Topics["t"])),
        });
        var record = new RestoreRecord(1, point.Cluster, point.Time.AddDays(1), "", point.Number, [new(1)], [new(1)]);

        var old = new RestorePlan(record, point);
        var own = new RestorePlan(record.WithHosts([RestoreHost.Of(sites.B[0].Options)]), point);

        Assert.Null(old.Image.FormerLayout);
        Assert.Equal(extendsRetention, old.RetentionExtension is not null);
        Assert.NotNull(own.Image.FormerLayout);
        Assert.NotNull(own.RetentionExtension);

        static TopicImage Replicated(TopicImage topic) => new(
            topic.Id, topic.Name,
            PartitionTable.Of([.. topic.Partitions.Select(each => each with { Replicas = [new(1), new(2)] })]),
            topic.Configs);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task A_restore_drops_a_retired_setting_that_kept_data_only_with_consent(bool isStatic, bool hasStatic)
    {
        await using var sites = new TwoSites(1);
        await LoseActiveSiteAsync(sites, image => KeepingBacklog(
            hasStatic ? image : image with { StaticSettings = image.StaticSettings.Clear() }, isStatic));

        ClusterRestore restore = await sites.Files.PlanAsync("new", 1, 1, new() { Force = true });
        var refused = await Assert.ThrowsAsync<BackupException>(() => restore.RunAsync(_ => { }, null, Token));
        Assert.Contains($"{Backlog}=true", refused.Message);
        Assert.Contains("--accept-data-loss", refused.Message);
        Assert.False(Directory.Exists(sites.Files.PathOf("new")));

        restore = await sites.Files.PlanAsync("new", 1, 1, new() { Force = true, AcceptsLoss = true });
        await restore.RunAsync(_ => { }, null, Token);
        Assert.DoesNotContain(Backlog, KeptValues.In(restore.Plan.Image).Keys);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_retired_setting_that_kept_data_prevents_a_switch_and_a_failover_needs_consent(bool isStatic)
    {
        await using var sites = new TwoSites(1);
        await LoseActiveSiteAsync(sites, image => KeepingBacklog(image, isStatic));
        StandbySite standby = await StartStandbyAsync(sites);

        var refused = await Assert.ThrowsAsync<BackupException>(() => sites.FailOverAsync("b"));
        Assert.Contains($"{Backlog}=true", refused.Message);
        Assert.Contains("--accept-data-loss", refused.Message);
        Assert.Contains($"{Backlog}=true", standby.Hosts[0].Problem);

        await sites.Operations.FailOverAsync(new("b", null, Force: true, AcceptsLoss: true), Token);
        await AssertAllRecordsAsync(sites);
    }

    private static ClusterImage BelowFloor(ClusterImage image) => image with
    {
        Level = FeatureLevel.Floor - 1,
        StaticSettings = image.StaticSettings.Clear(),
        BrokerConfigs = image.BrokerConfigs.Clear(),
    };

    private static ClusterImage KeepingBacklog(ClusterImage image, bool isStatic) => isStatic
        ? image with
        {
            StaticSettings = image.StaticSettings.SetItem(new(1), image.StaticSettings[new(1)].Add(Backlog, "true")),
        }
        : image with
        {
            BrokerConfigs = image.BrokerConfigs.SetItem(
                BrokerId.None, KeptValues.With(image.ConfigsOf(BrokerId.None), [(Backlog, "true")])),
        };

    /// <summary>Runs and kills site "a", and changes the metadata of its last point.</summary>
    private static async Task<BackupPoint> LoseActiveSiteAsync(TwoSites sites, Func<ClusterImage, ClusterImage> change)
    {
        sites.A[0].Start();
        await sites.UntilServingAsync(sites.A);
        await WriteAsync(sites);
        await sites.UntilSurveyAsync("the site record", survey => survey.IsActiveSiteRunning);
        await TwoSites.KillAsync(sites.A);
        BackupArchive archive = sites.Files.Archive;
        BackupPoint point = await archive.ReadPointAsync(null, Token);
        point = point with { Metadata = ImageCodec.Encode(change(point.DecodeImage())) };
        (await archive.Store.PutAsync(BackupArchive.KeyOf(point.Number), PointCodec.Encode(point), Token))
            .ThrowIfFailed();
        return point;
    }

    private static async Task<StandbySite> StartStandbyAsync(TwoSites sites)
    {
        sites.B[0].Start();
        await sites.UntilSurveyAsync("the staging", survey => survey.Standbys is [{ Hosts: [{ Staged: not null }] }]);
        return (await sites.Operations.SurveyAsync(Token)).Find("b");
    }

    private static async Task WriteAsync(TwoSites sites)
    {
        await using BrokerClient client = sites.Connect(sites.A);
        await client.Admin.CreateTopicAsync("t", new() { Partitions = Partitions, ReplicationFactor = 1 }, Token);
        await using var producer = client.CreateProducer<string, string>();
        for (int partition = 0; partition < Partitions; partition++)
            await producer.SendAsync(new("t", "key", "only-replica") { Partition = partition }, Token);
        await sites.Files.NextPointAsync();
    }

    private static async Task AssertAllRecordsAsync(TwoSites sites)
    {
        await using BrokerClient client = sites.Connect(sites.B);
        Assert.Equal(Partitions, (await BackupSite.ReadAsync(client, "t", Partitions)).Count);
    }
}
