using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Model;

namespace Broker.Chaos.Faults.Sites;

internal sealed class SiteLoss : SiteFault
{
    public const string FaultName = "site-loss";

    private int _rescued;

    /// <summary>Those whose only state is records. The others' commits, locks and topics are lost too.</summary>
    public static ImmutableArray<string> Workloads { get; } = ["queue", "txn"];

    public override string Name => FaultName;

    public override string Description => "all brokers are killed, a standby site takes over, and the loss is rescued";

    public override string Outcome => $"{CountText.Of(_rescued, "record was", "records were")} lost, and rescued";

    protected override async Task MoveAsync(SitePair sites, IReadOnlyList<Node> active)
    {
        await Task.WhenAll(active.Select(node => node.KillAsync()));
        await sites.FailOverAsync();
    }

    protected override async Task RepairAsync(SitePair sites) => _rescued = await sites.RescueAsync();
}
