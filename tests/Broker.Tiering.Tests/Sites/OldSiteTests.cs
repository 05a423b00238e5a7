using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Sites;

namespace Broker.Tiering.Tests.Sites;

/// <summary>A failover from a site that does not report to the store. The test decides what its addresses do.</summary>
[Trait("Tier", "Default")]
public sealed class OldSiteTests
{
    private static readonly FailoverRequest Request = new("b", null, Force: false, AcceptsLoss: false);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_site_that_serves_needs_force_and_one_that_may_serve_needs_a_confirmation()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await sites.UntilReadyAsync("b");
        await sites.Files.NextPointAsync();
        await TwoSites.KillAsync(sites.A);
        HostAndPort peer = sites.A[0].Options.PeerBind;
        (AddressState clients, AddressState peers, bool reply, int questions) = (default, default, false, 0);
        var operations = new SiteOperations(sites.Files.Archive.Store, TimeProvider.System, new Random())
        {
            Probe = (address, _) => Task.FromResult(address == peer ? peers : clients),
            Confirm = (_, _) => Task.FromResult(++questions > 0 && reply),
        };

        (clients, peers) = (AddressState.Serving, AddressState.Unknown);
        Assert.Contains("still serves clients", await RefusalAsync(Request with { IsOldSiteStopped = true }));
        Assert.Equal(0, questions);

        clients = AddressState.Closed;
        Assert.Contains("add --old-site-stopped", await RefusalAsync(Request));
        SiteSurvey survey = await operations.SurveyAsync(Token);
        SiteSurvey leased = survey with { Record = survey.Record with { Lease = TimeSpan.FromSeconds(30) } };
        Assert.Equal(new(null, null), await operations.CheckOldSiteAsync(leased, Token));

        peers = AddressState.Closed;
        Assert.Equal(new(null, null), await operations.CheckOldSiteAsync(survey, Token));
        Assert.NotNull((await operations.CheckOldSiteAsync(survey with { Point = null }, Token)).Question);

        (clients, reply) = (AddressState.Unknown, true);
        Assert.Equal("b", (await operations.FailOverAsync(Request, Token)).Site);
        Assert.Equal(2, questions);

        async Task<string> RefusalAsync(FailoverRequest request) =>
            (await Assert.ThrowsAsync<BackupException>(() => operations.FailOverAsync(request, Token))).Message;
    }
}
