using Broker.Chaos.Harness;
using Xunit;

namespace Broker.Chaos.Tests.Commands;

/// <summary><c>broker chaos</c> moves between two sites, with the <c>broker site</c> commands.</summary>
[Trait("Tier", "Full")]
public sealed class SiteCommandTests
{
    [Theory]
    [InlineData("txn --secure")]
    [InlineData("share-txn")]
    public async Task Switches_lose_nothing(string workload)
    {
        using ChaosProcess chaos = new($"run --rate 20 --time 50s --faults site-switch --workload {workload}");

        await chaos.ExpectAsync(0);

        Assert.Contains("site b was ready", $"{chaos.Verdict["injections"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_site_loss_loses_only_what_is_rescued()
    {
        using ChaosProcess chaos = new("run --rate 20 --time 50s --faults site-loss --workload txn");

        await chaos.ExpectAsync(0);

        Assert.Contains("lost-with-site", chaos.Printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_continues_after_a_switch_and_a_site_loss()
    {
        string sample =
            Path.Combine(Tree.Root, "docs", "samples", "Invoicing", "bin", "Release", "net10.0", "Invoicing");
        using ChaosProcess chaos = new(
            "exec --input orders --output invoices --id json:id --faults site-switch,site-loss", null, sample);

        await chaos.ExpectAsync(0);

        Assert.Contains("record-lost-with-site", $"{chaos.Verdict}", StringComparison.Ordinal);
    }
}
