using System.Text;
using Broker.Client;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Retaining;
using Broker.Tiering.Sites;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Tests.Restoring;

namespace Broker.Tiering.Tests.Sites;

/// <summary>A retired host erases only the records that it has found in the backup.</summary>
[Trait("Tier", "Default")]
public sealed class ComparisonTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, "cleanup.policy", "delete")]
    [InlineData(false, "cleanup.policy", "delete", true)]
    [InlineData(true, "cleanup.policy", "compact")]
    [InlineData(true, "cleanup.policy", "delete", true)]
    [InlineData(true, "remote.storage.enable", "true")]
    public async Task A_former_leader_that_misses_a_switch_keeps_its_disks_only_for_its_own_records(
        bool hasOwnRecord, string config, string value, bool isLate = false)
    {
        await using TwoSites sites = await TwoSites.StartAsync(3);
        await using BrokerClient client = sites.Connect();
        Dictionary<string, string?> configs = new() { [config] = value };
        await client.Admin.CreateTopicAsync("t", new() { Partitions = 1, Configs = configs }, Token);
        await client.Admin.CreateTopicAsync("deleted", new() { Partitions = 1 }, Token);
        await SendAsync(client, "deleted", "old");
        await SendAsync(client, "t", "first");
        BrokerId leader = (await client.Admin.DescribeTopicAsync("t", Token)).Partitions[0].Leader;
        SiteBroker former = sites.A.Single(host => host.Options.Id == leader);
        TopicImage topic = former.Node!.Cluster!.Image.Topics["t"];
        await former.KillAsync();
        if (hasOwnRecord)
            AppendUnreplicated(former, topic, "only here");

        // The next leader gives that offset to another record.
        await SendAsync(client, "t", "second");
        await SendAsync(client, "t", "third");
        await client.Admin.DeleteTopicAsync("deleted", Token);
        await sites.UntilAsync("the fence", () =>
            sites.A.All(host => host == former || !host.Node!.Cluster!.Image.IsAlive(leader)));
        if (config == "remote.storage.enable")
            await sites.Files.NextTieredPointAsync("t", 3);
        await sites.SwitchAsync("b");
        await sites.UntilAsync("two standbys", () => sites.A.Count(host => TwoSites.DirectoryOf(host).IsStaged) == 2);
        Assert.Equal($"broker {leader} has not compared its logs with the backup yet", await sites.FindLossAsync());
        if (isLate)
            await ExpireEarlierPointsAsync(sites.Files);
        former.Start();

        if (hasOwnRecord)
        {
            const string Count = "has 1 record in 1 partition that it has not found in the backup";
            await sites.UntilSurveyAsync("the report", survey =>
                survey.Standbys.Any(site => site.Hosts.Any(host => host.Problem?.Contains(Count) == true)));
            Assert.Equal($"broker {leader} {Count}", await sites.FindLossAsync());
            var refused = await Assert.ThrowsAsync<BackupException>(() => sites.RejoinAsync(former));
            Assert.Contains(Count, refused.Message);
            Assert.Equal(["only here"], await sites.RescueAsync(sites.A, "t"));
            Assert.True(await sites.RejoinAsync(former, acceptsLoss: true));
        }

        await sites.UntilReadyAsync("a");
        Assert.Equal(hasOwnRecord, await sites.FindLossAsync() is not null);
    }

    [Fact]
    public async Task Jobs_that_expire_during_a_switch_leave_no_record_after_its_point()
    {
        await using var sites = new TwoSites(1);
        sites.A[0].Wrap = store => new InterruptedStore(store, 3, () => Task.Delay(3000, Token))
        {
            OnlyCreationsIn = "sites/log/",
        };
        await sites.StartAsync();
        await using BrokerClient client = sites.Connect();
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
        await sites.UntilReadyAsync("b");
        await using var producer = client.CreateProducer<string, string>();
        for (int ttl = 100; ttl < 20_000; ttl += 100)
        {
            KeyValuePair<string, byte[]?> header = new("broker-ttl-ms", Encoding.UTF8.GetBytes($"{ttl}"));
            await producer.SendAsync(new("jobs", $"{ttl}", "") { Headers = [header] }, Token);
        }

        await sites.UntilAsync("a dead letter", async () => (await BackupSite.ReadAsync(client, "jobs.dlq")).Count > 0);
        await sites.SwitchAsync("b");

        await sites.UntilAsync("the comparison", () => Directory.Exists(PathIn(sites, "sites", "comparisons", "a")));
        Assert.Null(await sites.FindLossAsync());
    }

    [Theory]
    [InlineData("nothing", null)]
    [InlineData("record", "has 1 record in 1 partition")]
    [InlineData("topic", "has 1 record in 1 partition")]
    [InlineData("commit", "has 1 record in 1 partition")]
    [InlineData("abort", null)]
    [InlineData("corruption", "is corrupt")]
    [InlineData("objects", "lacks objects of partition")]
    [InlineData("point", "is gone")]
    public async Task Rejoin_needs_consent_unless_the_backup_has_every_record(string lost, string? refusal)
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        string root = sites.A[0].Options.DataDirectory;
        long point;
        await using (BrokerClient client = sites.Connect(sites.A))
        {
            await client.Admin.CreateTopicAsync("t", new() { Partitions = 1 }, Token);
            await SendAsync(client, "t", "first");
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "open" });
            await using var transaction = await producer.BeginTransactionAsync(Token);
            await producer.SendAsync("t", "undecided", "", Token);
            point = (await sites.Files.NextPointAsync()).Number;
            await (lost == "commit" ? transaction.CommitAsync(Token) : transaction.AbortAsync());
            if (lost == "topic")
                await client.Admin.CreateTopicAsync("new", new() { Partitions = 1 }, Token);
            if (lost is "record" or "topic")
                await SendAsync(client, lost == "topic" ? "new" : "t", "late");
            await sites.UntilAsync("the marker", async () =>
                BackupSite.BackupOf(await sites.Files.NextPointAsync(), "t").OpenProducers.IsEmpty);
        }

        await sites.UntilReadyAsync("b");
        TopicImage topic = sites.A[0].Node!.Cluster!.Image.Topics["t"];
        await TwoSites.KillAsync(sites.A);
        await sites.Operations.FailOverAsync(new("b", point, Force: true, AcceptsLoss: false), Token);
        await TwoSites.KillAsync(sites.B);
        string stray = Path.Combine(Directory.CreateDirectory(Path.Combine(root, "stray", "1")).FullName, "0.log");
        await File.WriteAllTextAsync(stray, "", Token);
        if (lost == "corruption")
            await File.WriteAllTextAsync(Directory.GetFiles($"{root}/topics/{topic.Id}/0", "*.log")[0], "x", Token);
        if (lost == "objects")
            Directory.Delete(PathIn(sites, "backup", "data"), recursive: true);
        if (lost == "point")
        {
            Directory.Delete(PathIn(sites, "sites", "points"), recursive: true);
            File.Delete(PathIn(sites, BackupArchive.KeyOf(point)));
        }

        if (refusal is not null)
        {
            var refused = await Assert.ThrowsAsync<BackupException>(() => sites.RejoinAsync(sites.A[0]));
            Assert.Contains(refusal, refused.Message);
            Assert.Contains("'broker site rescue', and then", refused.Message);
            Assert.True(Directory.Exists($"{root}/topics/{topic.Id}/0"));
        }

        Assert.True(await sites.RejoinAsync(sites.A[0], acceptsLoss: refusal is not null));
        Assert.False(Directory.Exists($"{root}/topics/{topic.Id}"));
        Assert.True(File.Exists(stray));
    }

    [Fact]
    public void A_switch_of_release_1_4_0_is_read_and_is_continued_without_the_flag_on_which_that_erases()
    {
        var restore = new RestoreRecord(1, default, default, "", 1, [], []);
        byte[] Of140(bool isSwitch, string? doubt) => BinaryFields.Seal(writer =>
        {
            byte[] failover = new SiteRecord(1, SitePhase.Active, default, default, "b", default).Encode();
            writer.Write(failover.AsSpan(12..^1));
            writer.Write(true);
            writer.Write("a");
            writer.WriteGuid(Guid.Empty);
            writer.Write(isSwitch);
            writer.WriteBlob(restore.Encode());
            writer.Write(false);
            if (doubt is null)
                return;
            writer.Write([0, 0]);
            writer.Write(doubt);
        });

        Assert.False(SiteRecord.Decode(Of140(isSwitch: false, null), "").Takeover!.IsPlanned);
        Assert.True(SiteRecord.Decode(Of140(isSwitch: false, "a doubt"), "").Takeover!.IsPlanned);
        Assert.Equal(
            Of140(isSwitch: false, "this release does not compare its disks with the backup (upgrade the hosts)"),
            SiteRecord.Decode(Of140(isSwitch: true, null), "").Encode());
    }

    private static async Task ExpireEarlierPointsAsync(BackupSite files)
    {
        BackupPoint latest = await files.NextPointAsync();
        (long[] earlier, _) = await BackupErasure.PlanAsync(files.Archive, latest, Token);
        await BackupErasure.RunAsync(files.Archive, latest, earlier, Token);
    }

    private static string PathIn(TwoSites sites, params string[] names) =>
        sites.Files.PathOf([BackupSite.Bucket, .. names]);

    private static async Task SendAsync(BrokerClient client, string topic, string key)
    {
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(topic, key, "", Token);
    }

    /// <summary>Leaves a stopped leader's log as it is after an <c>acks=1</c> write that no follower got.</summary>
    private static void AppendUnreplicated(SiteBroker host, TopicImage topic, string key)
    {
        using var target = new RestoreTarget(host.Options, SiteBroker.NewEnvironment());
        target.Prepare(null!);
        PartitionLog log = target.LogOf(topic, new(topic.Id, 0)).Log;
        using var batch = new RecordBatchBuilder();
        batch.Append(0, Encoding.UTF8.GetBytes(key), null);
        log.AppendBatch(log.LastTerm, batch.Build().ToArray());
        log.WriteAll();
        target.Resources.Journal.Flush();
    }
}
