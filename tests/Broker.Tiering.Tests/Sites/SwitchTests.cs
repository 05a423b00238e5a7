using Broker.Client;
using Broker.Model;
using Broker.Server.Controller.Copies;
using Broker.Storage;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Sites;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Tests.Restoring;

namespace Broker.Tiering.Tests.Sites;

[Trait("Tier", "Default")]
public sealed class SwitchTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clients_follow_a_switch_and_the_switch_back_without_a_loss_or_a_duplicate()
    {
        await using TwoSites sites = await TwoSites.StartAsync(3);
        await using BrokerClient client = sites.Connect();
        await using SiteLoad load = await SiteLoad.StartAsync(client);

        foreach ((string name, SiteBroker[] old) in new[] { ("b", sites.A), ("a", sites.B) })
        {
            await sites.SwitchAsync(name);
            await sites.UntilAsync("the comparisons", async () => await sites.FindLossAsync() is null);
            Assert.DoesNotContain(old, host => host.IsServing);
            await load.ProgressAsync();
        }

        await load.StopAndVerifyAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_report_from_before_the_stores_clock_was_set_back_blocks_no_move(bool isFailover)
    {
        await using TwoSites sites = await TwoSites.StartAsync(2);
        await sites.SwitchAsync("b");
        await sites.UntilReadyAsync("a");
        string reports = sites.Files.PathOf(BackupSite.Bucket, "sites", "hosts", "a");
        File.SetLastWriteTimeUtc(Path.Combine(reports, "leader"), DateTime.UtcNow.AddDays(1));

        // New processes must test their links again.
        await TwoSites.KillAsync(sites.A);
        Array.ForEach(sites.A, host => File.Delete(Path.Combine(reports, $"{host.Options.Id}")));
        Array.ForEach(sites.A, host => host.Start());
        await sites.UntilReadyAsync("a");

        if (isFailover)
        {
            await TwoSites.KillAsync(sites.B);
            await sites.Operations.FailOverAsync(new("a", null, Force: false, AcceptsLoss: false), Token);
        }
        else
        {
            await sites.Operations.SwitchAsync("a", Token);
        }

        await sites.UntilServingAsync(sites.A);
        Assert.Equal("a", (await sites.Operations.SurveyAsync(Token)).Record.Site);
    }

    [Fact]
    public async Task A_switch_keeps_the_records_that_only_the_leader_has_acknowledged()
    {
        await using TwoSites sites = await TwoSites.StartAsync(3);
        await using BrokerClient client = sites.Connect();
        await client.Admin.CreateTopicAsync("fast", new() { Partitions = 1 }, Token);
        await using var producer =
            client.CreateProducer<string, string>(new() { Acks = Acks.Leader, Idempotent = false });
        await producer.SendAsync(new("fast", "first", ""), Token);
        await sites.UntilReadyAsync("b");

        // The followers' disks are slow for the partition, but not for the site's record.
        BrokerId leader = (await client.Admin.DescribeTopicAsync("fast", Token)).Partitions[0].Leader;
        foreach (SiteBroker follower in sites.A.Where(host => host.Options.Id != leader))
            follower.Disk.Add(FaultKinds.SlowDisk, TimeSpan.FromMilliseconds(1500));
        Task switching = sites.Operations.SwitchAsync("b", Token);
        List<string> sent = ["first"];
        while (!switching.IsCompleted)
        {
            await producer.SendAsync(new("fast", $"{sent.Count}", ""), Token);
            sent.Add($"{sent.Count}");
        }

        await switching;

        // The new site has acknowledged the last record, and consumers see it only once it is committed.
        await using var committed = client.CreateProducer<string, string>();
        await committed.SendAsync(new("fast", "last", ""), Token);
        Assert.Empty(sent.Except((await BackupSite.ReadAsync(client, "fast")).Select(each => each.Key)));
    }

    [Fact]
    public async Task The_old_site_keeps_its_logs_if_the_switch_had_to_accept_a_loss()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await using BrokerClient client = sites.Connect();
        await client.Admin.CreateTopicAsync("orders", new() { Partitions = 1 }, Token);
        await sites.UntilReadyAsync("b");
        await TwoSites.KillAsync(sites.B);
        var reports = new HostReports(sites.Files.Archive.Store, TimeProvider.System);
        HostReport ready = HostReport.Of(sites.B[0].Options, HostRole.Standby) with
        {
            Profile = HostProfile.Of(sites.B[0].Options),
        };
        sites.B[0].Wrap = store => new WatchedStore(store) { Hides = data => data.AsSpan().IndexOf("unlucky"u8) >= 0 };
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "unlucky", ""), Token);

        // The standby seems to be ready, and finds the corrupt object only in its promotion.
        await reports.WriteAsync(ready, Token);
        Task switching = sites.Operations.SwitchAsync("b", Token);
        await sites.UntilAsync("the promotion", async () =>
        {
            await reports.WriteAsync(ready, Token);
            return (await sites.Operations.SurveyAsync(Token)).Record.Phase == SitePhase.Promoting;
        });
        sites.B[0].Start();
        await sites.Operations.FailOverAsync(new("b", null, Force: false, AcceptsLoss: true), Token);
        await switching;
        await sites.Files.NextPointAsync();

        await sites.UntilAsync("the advice", () => sites.A[0].Node!.NotReadyReason?.Contains("site rescue") == true);
        using var files = new PosixFileSystem();
        LostRecords lost =
            await LostRecords.OpenAsync(files, sites.Files.Archive.Store, [sites.A[0].Options.DataDirectory], Token);
        Assert.Contains("accepted a loss", Assert.Single(lost.Warnings));

        string root = sites.A[0].Options.DataDirectory;
        var copy = new ImageCopyFile(files, root);
        copy.Supersede(copy.Read()!.Value.Header with { MinIndex = long.MaxValue });
        lost = await LostRecords.OpenAsync(files, sites.Files.Archive.Store, [root], Token);
        Assert.Contains("metadata.copy is incomplete", lost.Warnings[0]);
    }

    // The records are Closing, Promoting and Active. A crash just before one leaves the log in the phase before it.
    [Theory]
    [InlineData("a", 1)]
    [InlineData("a", 2)]
    [InlineData("b", 1)]
    public async Task A_switch_continues_after_both_sites_crash_before_a_record(string writer, int record)
    {
        await using var sites = new TwoSites(1);
        TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        SiteBroker host = (writer == "a" ? sites.A : sites.B)[0];
        int first = writer == "a" ? 1 : 0;
        host.Wrap = store => new InterruptedStore(store, first + record, HangAsync) { OnlyCreationsIn = "sites/log/" };
        Array.ForEach(sites.All, each => each.Start());
        await sites.UntilServingAsync(sites.A);
        await using BrokerClient client = sites.Connect();
        await using SiteLoad load = await SiteLoad.StartAsync(client);

        using var interrupt = CancellationTokenSource.CreateLinkedTokenSource(Token);
        await sites.UntilReadyAsync("b");
        Task command = sites.Operations.SwitchAsync("b", interrupt.Token);
        await reached.Task.WaitAsync(Token);
        await interrupt.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => command);
        await TwoSites.KillAsync(sites.All);
        host.Wrap = store => store;
        sites.ForgetReports("b");
        sites.B[0].Start();
        if (writer == "a")
            await sites.UntilSurveyAsync("the standby", survey => survey.Standbys is [{ SwitchProblem: null }]);
        sites.A[0].Start();

        Task<SiteRecord> resumed = sites.Operations.SwitchAsync("b", Token);
        await sites.UntilAsync("the switch", () =>
        {
            Assert.False(sites.B[0].IsServing && sites.A[0].IsServing);
            return resumed.IsCompleted;
        });
        await resumed;
        await sites.UntilReadyAsync("a");
        await load.ProgressAsync();
        await load.StopAndVerifyAsync();

        async Task HangAsync()
        {
            reached.TrySetResult();
            await sites.UntilAsync("the crash", () => host.Faults.IsDown);
        }
    }

    [Fact]
    public async Task A_site_serves_again_if_its_switch_is_cancelled_while_it_is_closed()
    {
        await using var sites = new TwoSites(1);
        sites.A[0].Wrap = store => new InterruptedStore(store, 3, CancelAsync) { OnlyCreationsIn = "sites/log/" };
        Array.ForEach(sites.All, each => each.Start());
        await sites.UntilServingAsync(sites.A);
        await using BrokerClient client = sites.Connect();
        await using SiteLoad load = await SiteLoad.StartAsync(client);

        var failure = await Assert.ThrowsAsync<BackupException>(() => sites.SwitchAsync("b"));

        Assert.Contains("cancelled: a test. Site 'a' stays active", failure.Message);
        await load.ProgressAsync();
        Assert.True(sites.B[0].Node!.IsStandby);
        await load.StopAndVerifyAsync();

        async Task CancelAsync()
        {
            Assert.False(sites.A[0].IsServing);
            await sites.Operations.CancelAsync("a test", Token);
        }
    }

    [Fact]
    public async Task A_switch_to_a_standby_that_could_not_take_over_is_refused_with_the_cause()
    {
        await using var sites = new TwoSites(1);
        sites.A[0].Options = sites.A[0].Options with { HttpBind = new("127.0.0.1", 0), ServesHttpApi = true };
        Array.ForEach(sites.All, each => each.Start());
        await sites.UntilSurveyAsync(
            "the report", survey => survey.Standbys is [{ SwitchProblem: { } problem }] && problem.Contains("lacks"));

        var lacking = await Assert.ThrowsAsync<BackupException>(() => sites.Operations.SwitchAsync("b", Token));
        var unknown = await Assert.ThrowsAsync<BackupException>(() => sites.Operations.SwitchAsync("c", Token));

        Assert.Contains("it lacks what site 'a' has: the HTTP API", lacking.Message);
        Assert.Contains("the standby sites are: b", unknown.Message);
        await sites.UntilAsync("the readiness check", () => !sites.B[0].Node!.IsCaughtUp);
        Assert.Equal(SitePhase.Active, (await sites.Operations.SurveyAsync(Token)).Record.Phase);
    }
}
