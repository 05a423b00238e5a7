using Broker.Client;
using Broker.Tiering.Backups;
using Broker.Tiering.Sites;
using Broker.Tiering.Tests.Backups;
using Broker.Tiering.Tests.Restoring;

namespace Broker.Tiering.Tests.Sites;

/// <summary>The store fails during a promotion, and an operator resumes the old site without it.</summary>
[Trait("Tier", "Default")]
public sealed class ResumeTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public async Task A_resumed_site_serves_across_restarts_and_loses_no_record_whichever_site_wins(string winner)
    {
        await using var sites = new TwoSites(1);
        (SiteBroker old, SiteBroker next) = (sites.A[0], sites.B[0]);
        TaskCompletionSource formed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        next.Wrap = store => new InterruptedStore(store, 1, BreakAsync) { OnlyCreationsIn = "sites/log/" };
        await sites.StartAsync();
        await using BrokerClient client = sites.Connect(sites.A);
        await client.Admin.CreateTopicAsync("t", new() { Partitions = 1 }, Token);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("t", "before", "", Token);
        await sites.UntilReadyAsync("b");
        using var interrupt = CancellationTokenSource.CreateLinkedTokenSource(Token);
        Task command = sites.Operations.SwitchAsync("b", interrupt.Token);
        await formed.Task.WaitAsync(Token);
        await interrupt.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => command);
        await next.KillAsync();
        next.Wrap = store => store;

        TwoSites.DirectoryOf(old).RequestResume();
        await producer.SendAsync("t", "resumed", "", Token);
        await old.KillAsync();
        (old.Faults.IsHung, old.Faults.IsDown) = (false, true);
        old.Start();
        await producer.SendAsync("t", "restarted", "", Token);

        if (winner == "a")
        {
            old.Faults.IsDown = false;
            await sites.UntilSurveyAsync("the cancellation", survey => survey.Record.Note.Contains("resumed site 'a'"));
            next.Start();
            await sites.SwitchAsync("b");
        }
        else
        {
            next.Start();
            await sites.UntilServingAsync(sites.B);
            old.Faults.IsDown = false;
            await sites.UntilAsync("the retirement", () => old.Node!.NotReadyReason?.Contains("2 records") == true);
            Assert.Equal(["resumed", "restarted"], await sites.RescueAsync(sites.A, "t"));
            Assert.Null(TwoSites.DirectoryOf(old).StoppedBy);
        }

        await using BrokerClient reader = sites.Connect(sites.B);
        Assert.Equal(
            winner == "a" ? ["before", "resumed", "restarted"] : ["before"],
            (await BackupSite.ReadAsync(reader, "t")).Select(each => each.Key));

        async Task BreakAsync()
        {
            await sites.UntilAsync("the retirement", () => old.Node!.IsStandby);
            (old.Faults.IsHung, next.Faults.IsDown) = (true, true);
            formed.SetResult();
        }
    }

    [Fact]
    public async Task A_site_that_is_resumed_after_a_failover_retires_again_and_keeps_its_new_records()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        SiteBroker old = sites.A[0];
        await using BrokerClient client = sites.Connect(sites.A);
        await client.Admin.CreateTopicAsync("t", new() { Partitions = 1 }, Token);
        await sites.Files.NextPointAsync();
        await sites.UntilReadyAsync("b");
        await TwoSites.KillAsync(sites.B);
        BackupPoint point = await sites.Files.NextPointAsync();
        var log = new SiteLog(sites.Files.Archive.Store);
        SiteSurvey survey = await sites.Operations.SurveyAsync(Token);
        SiteRecord active = survey.Record;
        var restore = await log.PlanPromotionAsync(active, survey.Find("b"), point, point.Time, new(), Token);
        await log.TryTransferAsync(active, "b", new("a", active.Cluster, IsPlanned: false, restore), point, Token);
        await sites.UntilAsync("the comparison", () => old.Node!.NotReadyReason?.Contains("has found all") == true);

        old.Faults.IsDown = true;
        TwoSites.DirectoryOf(old).RequestResume();
        await sites.UntilAsync("the restart", () => !old.Node!.IsStandby && old.IsServing);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("t", "resumed", "", Token);
        old.Faults.IsDown = false;

        await sites.UntilAsync("the retirement", () => old.Node!.NotReadyReason?.Contains("1 record") == true);
        await Assert.ThrowsAsync<BackupException>(() => sites.RejoinAsync(old));
        Assert.Equal(["resumed"], await sites.RescueAsync(sites.A, "t"));
    }
}
