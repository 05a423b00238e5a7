using System.Reflection;
using Broker.Model;
using Broker.Server.Queues;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class QueueUpkeepTests
{
    private const string Condition = "queue_cleanup_failed";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Health_warns_while_the_indexer_or_the_cleaner_throws(bool isIndexer)
    {
        using var world = new QueueWorld();
        world.Brokers.World.Seat(world.Brokers.LeaderOf(world.Queue)).Node!.Replicas!.Queues.Replicas
            .Find(new PartitionId(world.Queue.Id, 0))!.Find("jobs", create: false, out SharePartition? share);
        object target = isIndexer ? share!.Indexer : share!.Reader;
        FieldInfo field = target.GetType()
            .GetField(isIndexer ? "_turns" : "_oldest", BindingFlags.Instance | BindingFlags.NonPublic)!;
        object? intact = field.GetValue(target);

        field.SetValue(target, null);
        world.Send("a");
        world.Wait(35);
        Assert.True(world.Warns(Condition));

        field.SetValue(target, intact);
        world.Wait(35);
        Assert.False(world.Warns(Condition));
        Assert.Equal("a", world.Drain());
    }
}
