using System.Security.Cryptography;
using Broker.Client;
using Broker.Model;
using Broker.Server;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Sites;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Sites;

[Trait("Tier", "Default")]
public sealed class FailoverTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public async Task Rescue_returns_what_a_failover_lost_and_the_old_site_stays_retired(int brokers)
    {
        await using TwoSites sites = await TwoSites.StartAsync(brokers);
        await using BrokerClient client = sites.Connect();
        await using SiteLoad load = await SiteLoad.StartAsync(client);
        await sites.Files.NextPointAsync();
        await sites.UntilReadyAsync("b");
        Array.ForEach(sites.A, host => host.Faults.IsDown = true);
        await load.ProgressAsync();
        await TwoSites.KillAsync(sites.A);

        await sites.FailOverAsync("b");
        await load.ProgressAsync();
        Array.ForEach(sites.A, host => host.Start());
        await sites.UntilSurveyAsync("the retirement", survey =>
            survey.Standbys.SelectMany(each => each.Hosts).Count(each => each.Role == HostRole.Retired) == brokers);

        // It stays retired, even without the store.
        await TwoSites.KillAsync(sites.A);
        Array.ForEach(sites.A, host => host.Faults.IsDown = true);
        Array.ForEach(sites.A, host => host.Start());
        await sites.UntilAsync("the restart", () => sites.A.All(host => host.Node!.IsStandby));
        Array.ForEach(sites.A, host => host.Faults.IsDown = false);

        (List<string> plain, List<string> ledger) =
            (await sites.RescueAsync(sites.A, "plain"), await sites.RescueAsync(sites.A, "ledger"));
        Assert.NotEmpty(plain);
        Assert.NotEmpty(ledger);
        foreach (SiteBroker host in sites.A)
            Assert.True(await sites.RejoinAsync(host, acceptsLoss: true));
        await sites.SwitchAsync("a");
        await load.ProgressAsync();
        await load.StopAndVerifyAsync(plain, ledger);
        Assert.Equal(3, (await ReadAsync(client, "plain"))[^1].Offset / Metadata.OffsetFloor.Step);
    }

    [Fact]
    public async Task A_retired_broker_does_not_compete_with_rejoin_for_the_lock()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await WriteAsync(sites, sites.A, "a");
        await sites.UntilReadyAsync("b");
        await TwoSites.KillAsync(sites.A);
        await sites.FailOverAsync("b");
        sites.A[0].Start();
        await UntilProblemAsync(sites, "it has retired");
        await TwoSites.KillAsync(sites.A);

        using var files = new PosixFileSystem();
        using IDisposable? held = files.TryLock(Path.Combine(sites.A[0].Options.DataDirectory, "lock"));
        Assert.NotNull(held);
        sites.A[0].Start();

        await UntilProblemAsync(sites, "it has retired");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rejoin_waits_for_a_retired_broker_that_holds_the_lock(bool isErasedMeanwhile)
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await WriteAsync(sites, sites.A, "a");
        await sites.UntilReadyAsync("b");
        await TwoSites.KillAsync(sites.A);
        await sites.FailOverAsync("b");
        sites.A[0].Start();
        await UntilProblemAsync(sites, "it has retired");
        await TwoSites.KillAsync(sites.A);
        BrokerEnvironment environment = SiteBroker.NewEnvironment();
        var directory = new SiteDirectory(sites.A[0].Options, environment);
        using IDisposable held = environment.Files.TryLock(Path.Combine(directory.Root, "lock"))!;
        var rejoin = new SiteRejoin(sites.Files.Archive.Store, directory, TimeProvider.System)
        {
            Waiting = _ =>
            {
                held.Dispose();
                if (isErasedMeanwhile)
                    directory.Erase();
            },
        };

        bool erased = await rejoin.EraseAsync(acceptsLoss: false, Token);

        Assert.Equal(!isErasedMeanwhile, erased);
        Assert.False(directory.IsRetired);
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(directory.Root, "topics")));
    }

    [Fact]
    public async Task Rejoin_keeps_a_directory_that_was_reused_during_its_store_requests()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await WriteAsync(sites, sites.A, "a");
        await sites.UntilReadyAsync("b");
        await TwoSites.KillAsync(sites.A);
        await sites.FailOverAsync("b");
        await TwoSites.KillAsync(sites.B);
        BrokerEnvironment environment = SiteBroker.NewEnvironment();
        var directory = new SiteDirectory(sites.A[0].Options, environment);
        int reads = 0;
        var store = new WatchedStore(sites.Files.Archive.Store)
        {
            OnRead = _ =>
            {
                if (++reads != 1)
                    return;
                directory.Erase();
                directory.ReadCluster();
            },
        };

        bool erased = await new SiteRejoin(store, directory, TimeProvider.System).EraseAsync(acceptsLoss: true, Token);

        Assert.False(erased);
        Assert.False(directory.IsRetired);
        Assert.True(File.Exists(Path.Combine(directory.Root, "meta.json")));
    }

    [Fact]
    public async Task Rescue_returns_the_records_that_a_point_of_another_history_has_replaced()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);

        await ReplaceHistoryAsync(sites, 1, () => WriteAsync(sites, sites.B, "c"));

        Assert.Equal(["c"], await sites.RescueAsync(sites.B, "t"));
    }

    [Fact]
    public async Task Rescue_warns_if_replaced_records_are_no_longer_on_disk()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1, "log.retention.check.interval.ms=100");
        string directory = sites.B[0].Options.DataDirectory;

        await ReplaceHistoryAsync(sites, 8, async () =>
        {
            await WriteAsync(sites, sites.B, "c", count: 6, bytes: 800_000);
            string[] oldest = [.. SegmentsOfLongestLog(directory).Take(2)];
            await using BrokerClient client = sites.Connect(sites.B);
            await client.Admin.DeleteRecordsAsync(new("t", 0), new((await ReadAsync(client, "t"))[^1].Offset), Token);
            await sites.UntilAsync("the deletion", () => !oldest.Any(File.Exists));
        });

        using var files = new PosixFileSystem();
        LostRecords lost = await LostRecords.OpenAsync(files, sites.Files.Archive.Store, [directory], Token);
        Assert.InRange(lost.Read("t").Count(), 1, 5);

        // The failover skipped offsets, so the deleted records are also after the end of the restored point.
        Assert.Collection(
            lost.Warnings, each => Assert.Contains("have expired", each),
            each => Assert.Contains("may have replaced records before offset", each));
    }

    [Fact]
    public async Task Rescue_warns_if_the_start_of_a_lost_transaction_is_no_longer_on_disk()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1, "log.retention.check.interval.ms=100");
        string directory = sites.A[0].Options.DataDirectory;
        long point;
        await using (BrokerClient client = sites.Connect(sites.A))
        {
            Dictionary<string, string?> configs = new() { ["segment.bytes"] = "1048576" };
            await client.Admin.CreateTopicAsync("t", new() { Partitions = 1, Configs = configs }, Token);
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "long" });
            await using var transaction = await producer.BeginTransactionAsync(Token);
            for (int i = 0; i < 6; i++)
                await producer.SendAsync("t", $"{i}", RandomNumberGenerator.GetHexString(800_000), Token);
            point = (await sites.Files.NextPointAsync()).Number;
            await transaction.CommitAsync(Token);
            string oldest = SegmentsOfLongestLog(directory).First();
            await client.Admin.DeleteRecordsAsync(new("t", 0), new(5), Token);
            await sites.UntilAsync("the deletion", () => !File.Exists(oldest));
        }

        await sites.UntilReadyAsync("b");
        await TwoSites.KillAsync(sites.A);
        await sites.Operations.FailOverAsync(new("b", point, Force: true, AcceptsLoss: false), Token);

        using var files = new PosixFileSystem();
        LostRecords lost = await LostRecords.OpenAsync(files, sites.Files.Archive.Store, [directory], Token);
        Assert.InRange(lost.Read("t").Count(), 1, 5);
        Assert.Contains("a lost transaction may have begun before", Assert.Single(lost.Warnings));
    }

    [Fact]
    public async Task A_running_site_is_replaced_only_by_force_and_then_retires()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await sites.UntilReadyAsync("b");

        var refused = await Assert.ThrowsAsync<BackupException>(
            () => sites.Operations.FailOverAsync(new("b", null, Force: false, AcceptsLoss: false), Token));
        Assert.Contains("still running", refused.Message);
        await Assert.ThrowsAsync<BackupException>(() => sites.RescueAsync(sites.A, "plain"));

        await sites.FailOverAsync("b");
        await sites.UntilAsync("the retirement", () => sites.A[0].Node!.IsStandby);
        Assert.Contains("broker site rescue", await UntilProblemAsync(sites, "retired"));
        await sites.UntilSurveyAsync(
            "the retired host's report",
            survey => survey.Standbys.Any(site => site.Hosts.Any(host => host.Reason == RefusalReason.NeedsRescue)));
    }

    [Fact]
    public async Task With_a_lease_a_site_serves_only_while_it_reaches_the_store()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1, "site.lease.ms=3000");
        await using BrokerClient client = sites.Connect();
        await using SiteLoad load = await SiteLoad.StartAsync(client);

        sites.A[0].Faults.IsDown = true;
        await UntilProblemAsync(sites, "site.lease.ms");
        sites.A[0].Faults.IsDown = false;

        await load.ProgressAsync();
        await load.StopAndVerifyAsync();
    }

    [Fact]
    public async Task A_standby_with_the_name_of_the_active_site_creates_no_cluster()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1, "site.name=a");

        await sites.UntilAsync(
            "the problem", () => sites.B[0].Node!.NotReadyReason?.Contains("active site's site.name") == true);

        Assert.True(sites.B[0].Node!.IsStandby);
    }

    [Fact]
    public async Task A_new_host_that_waits_for_its_lost_site_becomes_a_standby_after_the_failover()
    {
        await using TwoSites sites = await TwoSites.StartAsync(3);
        await sites.UntilReadyAsync("b");
        await TwoSites.KillAsync(sites.A);
        Directory.Delete(sites.A[0].Options.DataDirectory, recursive: true);
        sites.A[0].Start();
        await sites.UntilAsync("the start", () => !sites.A[0].Node!.IsStandby
            && File.Exists($"{sites.A[0].Options.DataDirectory}/site/record"));

        await sites.FailOverAsync("b");

        await sites.UntilSurveyAsync(
            "the standby", survey => survey.Standbys is [{ Hosts: [{ Role: HostRole.Standby, Problem: null }] }]);
    }

    [Fact]
    public async Task A_cluster_whose_points_show_a_broker_without_the_site_name_would_not_retire()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await sites.UntilReadyAsync("b");
        Assert.Null((await sites.Operations.SurveyAsync(Token)).Unreported);

        await TwoSites.KillAsync(sites.A);
        sites.A[0].Options = sites.A[0].Options with { Site = new() };
        sites.A[0].Start();

        await sites.UntilSurveyAsync("the problem", survey => survey.Unreported is not null
            && survey.Find("b").Hosts[0].Problem == survey.Unreported);
    }

    private static async Task<string> UntilProblemAsync(TwoSites sites, string part)
    {
        string? problem = null;
        await sites.UntilAsync(part, () => (problem = sites.A[0].Node!.NotReadyReason)?.Contains(part) == true);
        return problem!;
    }

    private static IOrderedEnumerable<string> SegmentsOfLongestLog(string directory) =>
        Directory.GetFiles(directory, "*.log", SearchOption.AllDirectories)
            .GroupBy(Path.GetDirectoryName).MaxBy(segments => segments.Count())!.Order(StringComparer.Ordinal);

    /// <summary>Site b continues from an early point of site a, which then takes over from a later one.</summary>
    private static async Task ReplaceHistoryAsync(TwoSites sites, int laterRecords, Func<Task> writeInB)
    {
        long early = await WriteAsync(sites, sites.A, "a"), late = await WriteAsync(sites, sites.A, "b", laterRecords);
        await FailOverAsync(sites.A, "b", early);
        await writeInB();
        Assert.True(await sites.RejoinAsync(sites.A[0], acceptsLoss: true));
        sites.A[0].Start();
        await FailOverAsync(sites.B, "a", late);

        async Task FailOverAsync(SiteBroker[] from, string to, long point)
        {
            await sites.UntilReadyAsync(to);
            await TwoSites.KillAsync(from);
            await sites.Operations.FailOverAsync(new(to, point, Force: true, AcceptsLoss: false), Token);
        }
    }

    /// <summary>Returns the next point. The key "a" creates the topic.</summary>
    private static async Task<long> WriteAsync(
        TwoSites sites, SiteBroker[] site, string key, int count = 1, int bytes = 1)
    {
        await sites.UntilServingAsync(site);
        await using BrokerClient client = sites.Connect(site);
        Dictionary<string, string?> configs = new() { ["segment.bytes"] = "1048576" };
        if (key == "a")
            await client.Admin.CreateTopicAsync("t", new() { Partitions = 1, Configs = configs }, Token);
        await using var producer = client.CreateProducer<string, string>();
        for (int i = 0; i < count; i++)
            await producer.SendAsync("t", key, RandomNumberGenerator.GetHexString(bytes), Token);
        return (await sites.Files.NextPointAsync()).Number;
    }
}
