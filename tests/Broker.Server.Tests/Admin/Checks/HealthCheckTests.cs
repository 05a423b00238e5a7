using Broker.Protocol.Admin.Health;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Admin.Checks;

[Trait("Tier", "Default")]
public sealed class HealthCheckTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static CallContext Call => new(Principal.Anonymous, "127.0.0.1", "", BrokerAddresses.TunnelListener, Token);

    [Fact]
    public async Task A_broker_that_is_cut_off_approves_nothing_even_before_it_notices()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        AdminService admin = cluster[3].Node.Services!.Admin;
        await cluster[3].IsolateAsync();

        Task<HealthResponse> health = admin.RunAsync(Call, HealthOperations.Check, new());
        Assert.NotEmpty((await admin.RunAsync(Call, HealthOperations.CanStop, new([new(1)]))).Blockers);
        Assert.Equal(FindingSeverity.Error, (await health).Severity);
        Assert.Equal("minority_view", (await health).Problems[0].Condition);
        Assert.DoesNotMatch("quorum lost|recover|decommission|remove", string.Join(' ', (await health).Problems));
    }
}
