using Broker.Chaos.Clusters;
using Broker.Model;

namespace Broker.Chaos.Faults.Sites;

internal sealed class SiteSwitch : SiteFault
{
    public const string FaultName = "site-switch";

    private int? _rescued;

    public override string Name => FaultName;

    public override string Description => "a planned switch to a standby site, which must lose nothing";

    public override string Outcome => _rescued is { } count
        ? $"the old site kept its disks, and {CountText.Of(count, "record was", "records were")} rescued"
        : "";

    protected override Task MoveAsync(SitePair sites, IReadOnlyList<Node> active) => sites.SwitchAsync();

    protected override async Task RepairAsync(SitePair sites) => _rescued = await sites.RejoinIfRetiredAsync();
}
