using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Coordinated;

/// <summary>What a newcomer is shown first has to work: a short form of <c>scripts/demo-orders</c>.</summary>
public sealed class DemoTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public async Task Every_order_is_paid_once_though_a_payment_instance_is_killed()
    {
        string printed = await ChildProcess.RunAsync(
            Path.Combine(Tree.Scripts, "demo-orders"), ["--orders", "400"], "", TimeSpan.FromMinutes(8));

        Assert.Contains("The order service is killed (SIGKILL)", printed, StringComparison.Ordinal);
        Assert.Contains("payment-2 is killed (SIGKILL)", printed, StringComparison.Ordinal);
        Assert.Matches("Broker [123] is killed", printed);
        Assert.Contains("Every order was paid, and none twice", printed, StringComparison.Ordinal);
        Assert.Contains("Analytics got all 400 orders too", printed, StringComparison.Ordinal);
    }
}
