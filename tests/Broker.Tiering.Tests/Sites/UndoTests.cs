using Broker.Client;
using Broker.Tiering.Backups;
using Broker.Tiering.Sites;
using Broker.Tiering.Tests.Restoring;

namespace Broker.Tiering.Tests.Sites;

[Trait("Tier", "Default")]
public sealed class UndoTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("cancel")]
    [InlineData("failover")]
    public async Task A_switch_is_undone_on_the_old_disks_until_the_new_site_has_confirmed_it(string command)
    {
        await using var sites = new TwoSites(1);
        TaskCompletionSource formed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource undone = new(TaskCreationOptions.RunContinuationsAsynchronously);
        sites.B[0].Wrap = store => new InterruptedStore(store, 1, HoldAsync) { OnlyCreationsIn = "sites/log/" };
        await sites.StartAsync();
        await using BrokerClient client = sites.Connect();
        await using SiteLoad load = await SiteLoad.StartAsync(client);
        var cluster = sites.A[0].Node!.Cluster!.Image.ClusterId;

        // The new cluster is about to append its Active record.
        Task switching = sites.SwitchAsync("b");
        await formed.Task.WaitAsync(Token);
        await sites.UntilAsync("the retirement", () => sites.A[0].Node!.IsStandby);
        Assert.False(sites.B[0].IsServing);
        Assert.False(await sites.RejoinAsync(sites.A[0], acceptsLoss: true));
        await (command == "cancel" ? sites.Operations.CancelAsync("a test", Token) : sites.FailOverAsync("a"));
        undone.SetResult();

        Assert.Contains("Site 'a' stays active", (await Assert.ThrowsAsync<BackupException>(() => switching)).Message);
        await load.ProgressAsync();
        Assert.Equal(cluster, (await sites.Files.NextPointAsync()).Cluster);
        await sites.SwitchAsync("b");
        await load.ProgressAsync();
        await load.StopAndVerifyAsync();

        Task HoldAsync()
        {
            formed.TrySetResult();
            return undone.Task;
        }
    }

    [Fact]
    public async Task A_host_stores_the_record_of_its_promotion_before_it_can_finish()
    {
        await using var sites = new TwoSites(1);
        var directory = new SiteDirectory(sites.B[0].Options, SiteBroker.NewEnvironment());
        SitePhase? stored = null;
        sites.B[0].Wrap = store => new InterruptedStore(store, 1, ReadAsync) { OnlyCreationsIn = "/transferred" };
        await sites.StartAsync();

        await sites.SwitchAsync("b");

        Assert.Equal(SitePhase.Promoting, stored);

        Task ReadAsync() => Task.FromResult(stored = directory.Record?.Phase);
    }

    [Fact]
    public async Task A_closed_site_serves_again_while_the_store_is_down_and_then_cancels_the_switch()
    {
        await using var sites = new TwoSites(1);
        SiteBroker host = sites.A[0];
        int outages = 0;
        host.Wrap = store => new InterruptedStore(store, 1, BreakAsync) { Repeats = true };
        await sites.StartAsync();
        await using BrokerClient client = sites.Connect();
        await using SiteLoad load = await SiteLoad.StartAsync(client);

        Task switching = sites.SwitchAsync("b");
        await sites.UntilAsync("the outage", () => host.Faults.IsDown);
        await load.ProgressAsync();
        Assert.Equal(SitePhase.Closing, (await sites.Operations.SurveyAsync(Token)).Record.Phase);
        host.Faults.IsDown = false;

        var failure = await Assert.ThrowsAsync<BackupException>(() => switching);
        Assert.Contains("the store was unreachable. Site 'a' stays active", failure.Message);
        await load.StopAndVerifyAsync();

        Task BreakAsync()
        {
            if (host.Node!.Clients.Reason is not null && Interlocked.Increment(ref outages) == 1)
                host.Faults.IsDown = true;
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task The_old_site_keeps_its_disks_if_a_later_failover_goes_back_before_the_switch()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        var log = new SiteLog(sites.Files.Archive.Store);
        await sites.UntilReadyAsync("b");
        BackupPoint early = await sites.Files.NextPointAsync();
        BackupPoint last = await sites.Files.NextPointAsync();
        SiteSurvey survey = await sites.Operations.SurveyAsync(Token);
        await TwoSites.KillAsync(sites.All);

        SiteRecord switched = await TransferAsync(survey.Record, last, isSwitch: true);
        Assert.True((await log.FindEndAsync(survey.Record.Cluster, Token))!.IsPlanned);
        await TransferAsync(switched, early, isSwitch: false);

        Takeover end = (await log.FindEndAsync(survey.Record.Cluster, Token))!;
        Assert.Equal((false, early.Number), (end.IsPlanned, (await log.ReadPointAsync(end, Token)).Number));

        async Task<SiteRecord> TransferAsync(SiteRecord from, BackupPoint point, bool isSwitch)
        {
            var restore = await log.PlanPromotionAsync(from, survey.Find("b"), point, point.Time, new(), Token);
            var takeover = new Takeover(from.Site, from.Cluster, isSwitch, restore);
            return (await log.TryTransferAsync(from, "b", takeover, point, Token))!;
        }
    }
}
