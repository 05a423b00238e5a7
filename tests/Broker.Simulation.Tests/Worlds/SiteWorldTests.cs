using Broker.Simulation.Worlds.Sites;
using Tiers;
using Xunit;

namespace Broker.Simulation.Tests.Worlds;

[Trait("Tier", "Default")]
public sealed class SiteWorldTests
{
    [Fact]
    public void One_site_is_writable_and_every_loss_is_reported() =>
        Searches.RunWorlds<SiteWorld>(SiteWorld.Name, [1, 2, 3], static _ => { });

    [Fact]
    [Trait("Tier", "Full")]
    public void One_site_is_writable_and_every_loss_is_reported_after_every_kind_of_move()
    {
        // The fixed seeds alone reach every case.
        HashSet<SiteCase> covered = [];
        Searches.RunWorlds<SiteWorld>(SiteWorld.Name, Search.Seeds(20), world => covered.UnionWith(world.Covered));

        Assert.Empty(Enum.GetValues<SiteCase>().Except(covered));
    }
}
