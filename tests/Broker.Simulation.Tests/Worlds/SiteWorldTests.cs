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

    // The new site serves without one of its hosts, whose last object was lost with the old site's region.
    [Fact]
    public void A_host_whose_promotion_cannot_read_an_object_joins_the_running_cluster() =>
        Searches.RunWorlds<SiteWorld>(SiteWorld.Name, [100162274], static _ => { });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_switch_is_not_called_lossless_if_a_running_leader_has_lost_its_records(bool closesLate)
    {
        // Whether the followers elect a leader before the brokers fence the old one depends on the seed.
        Assert.Contains(Enumerable.Range(1, 30), seed =>
        {
            var world = new SiteWorld(seed, null) { OnlyMove = at => at.SwitchWhileALeaderIsReplaced(closesLate) };
            if (world.East.Ids.Length == 1)
                return false;
            Assert.Null(world.Run());
            return world.History.Records.Exists(each => $"{each.Record.Takeover?.Doubt}".Contains("not replicated"));
        });
    }

    [Theory]
    [InlineData(false, "not replicated")]
    [InlineData(true, "stopped or restarted")]
    public void A_switch_is_not_called_lossless_if_the_loss_came_before_its_request_was_read(bool crashes, string doubt)
    {
        Assert.Contains(Enumerable.Range(1, 30), seed =>
        {
            var world = new SiteWorld(seed, null) { OnlyMove = at => at.SwitchWhoseRequestIsReadLate(crashes) };
            if (world.East.Ids.Length == 1 || world.Lease > TimeSpan.Zero)
                return false;
            Assert.Null(world.Run());
            return world.History.Records.Exists(each => $"{each.Record.Takeover?.Doubt}".Contains(doubt));
        });
    }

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
