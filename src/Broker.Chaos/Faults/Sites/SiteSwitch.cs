using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Sites;

internal sealed class SiteSwitch : SiteFault
{
    public override string Name => "site-switch";

    public override string Description => "a planned switch to a standby site, which must lose nothing";

    protected override Task MoveAsync(SitePair sites, IReadOnlyList<Node> active) => sites.SwitchAsync();
}
