using Broker.Simulation.Worlds.Sites;
using Tiers;
using Xunit;

namespace Broker.Simulation.Tests.Worlds;

[Trait("Tier", "Default")]
public sealed class SiteWorldTests
{
    [Fact]
    public void One_site_is_writable_and_every_loss_is_reported() =>
        Searches.RunWorlds<SiteWorld>("sites", [1, 2, 3], static _ => { });

    // The new site serves without one of its hosts, whose last object was lost with the old site's region.
    [Fact]
    public void A_host_whose_promotion_cannot_read_an_object_joins_the_running_cluster() =>
        Searches.RunWorlds<SiteWorld>("sites", [100162274], static _ => { });

    [Fact]
    public void A_former_leader_that_misses_a_switch_keeps_the_records_that_only_it_has()
    {
        // Whether the leader gets a record while it is isolated depends on the seed.
        Assert.Contains(Enumerable.Range(1, 30), seed =>
        {
            var world = new SiteWorld(seed, null) { OnlyMove = at => at.SwitchWithoutAFormerLeader() };
            if (world.East.Ids.Length == 1)
                return false;
            Assert.Null(world.Run());
            return world.Ledger.Rescued.Count > 0;
        });
    }

    [Theory]
    [InlineData(SiteCase.UndoneSwitch)]
    [InlineData(SiteCase.RescuedRecords)]
    internal void A_site_that_is_resumed_without_the_store_undoes_the_switch_or_keeps_its_records(SiteCase outcome)
    {
        // Which site's record comes first depends on the seed.
        Assert.Contains(Enumerable.Range(1, 30), seed =>
        {
            var world = new SiteWorld(seed, null) { OnlyMove = at => at.SwitchAndResume() };
            if (world.Lease > TimeSpan.Zero)
                return false;
            Assert.Null(world.Run());
            return world.Ledger.Resumed.Count > 0 && world.Covered.Contains(outcome);
        });
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void One_site_is_writable_and_every_loss_is_reported_after_every_kind_of_move()
    {
        // The fixed seeds alone reach every case.
        HashSet<SiteCase> covered = [];
        Searches.RunWorlds<SiteWorld>("sites", Search.Seeds(50), world => covered.UnionWith(world.Covered));

        Assert.Empty(Enum.GetValues<SiteCase>().Except(covered));
    }
}
