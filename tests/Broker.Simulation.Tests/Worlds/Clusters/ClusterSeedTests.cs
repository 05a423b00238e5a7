using Broker.Simulation.Running;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Broker.Storage;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Searches in clusters of whole brokers.</summary>
public sealed class ClusterSeedTests
{
    [Fact]
    public void Clusters_keep_every_promise() => Searches.RunWorlds("cluster", 3);

    [Fact]
    public void Replicas_move_and_every_promise_is_kept() => Searches.RunWorlds("moves", 2);

    [Fact]
    public void Replicas_of_a_lost_broker_are_rebuilt_and_every_promise_is_kept() => Searches.RunWorlds("gone", 2);

    [Fact]
    public void Brokers_are_drained_and_every_promise_is_kept() => Searches.RunWorlds("draining", 1);

    [Fact]
    public void Disks_lose_what_they_had_and_every_promise_is_kept() => Searches.RunWorlds("losses", 1);

    [Fact]
    public void Offsets_are_committed_and_never_fetched_older() => Searches.RunWorlds("groups", 2);

    [Fact]
    public void An_active_task_has_one_owner_and_all_tasks_resume() => Searches.RunWorlds("streams", 1);

    [Fact]
    public void Configs_are_changed_and_no_answered_change_is_denied() => Searches.RunWorlds("configs", 1);

    [Fact]
    public void Lesson_6_transactions_are_visible_whole_or_not_at_all() => Searches.RunWorlds("transactions", 2);

    [Fact]
    public void Logs_are_compacted_and_no_key_is_lost_or_comes_back() => Searches.RunWorlds("compaction", 1);

    [Fact]
    public void Leadership_leaves_a_stalled_disk_and_operations_resume() => Searches.RunWorlds("stalls", 1);

    [Fact]
    [Trait("Tier", "Full")]
    public void A_stalled_disk_is_a_violation_if_brokers_do_not_monitor_it() => Assert.Contains(
        "after its disk stalled",
        new ClusterWorld(1, WorldOptions.Stalling with { MonitorsDisks = false, HasNemesis = false }).Run());

    [Fact]
    public void Without_faults_five_brokers_do_all_that_clients_ask()
    {
        var world = new ClusterWorld(1, WorldOptions.Default with { HasNemesis = false, Brokers = 5 });

        Assert.Null(world.Run());
        Assert.True(world.Acknowledged > 100, $"only {world.Acknowledged} batches were acknowledged");
    }

    [Fact]
    public void A_seed_does_not_depend_on_buffers_pooled_by_earlier_runs()
    {
        WorldOutcome first = WorldOutcome.Of(new ClusterWorld(14, WorldOptions.Gone));
        List<SharedBuffer> small = [.. Enumerable.Range(0, 20_000).Select(_ => SharedBuffer.Rent(256))];
        Enumerable.Range(0, 20_000).Select(_ => SharedBuffer.Rent(512)).ToList().ForEach(buffer => buffer.Release());

        Assert.Equal(first, WorldOutcome.Of(new ClusterWorld(14, WorldOptions.Gone)));
        small.ForEach(buffer => buffer.Release());
    }
}
