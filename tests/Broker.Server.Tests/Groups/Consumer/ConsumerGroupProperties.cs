using Broker.Server.Groups.Consumer;
using Xunit;

namespace Broker.Server.Tests.Groups.Consumer;

/// <summary>
/// Clients of the newer protocol come, go, fall silent, ask twice, change their minds and start again; answers are
/// lost, rounds are not written, topics grow. What must hold at every step is in <see cref="ConsumerWorld"/>; in the
/// end, when all is well again, everything is read by one of them, and nothing moves any more.
/// </summary>
public sealed class ConsumerGroupProperties
{
    [TieredProperty(200)]
    public void Nothing_is_read_twice_and_all_is_read_when_all_is_well(int seed)
    {
        var random = new Random(seed);
        var world = new ConsumerWorld(seed);
        for (int step = 0; step < 300; step++)
        {
            Happen(world, random);
            world.Check();
        }

        Settle(world, random.Next(1, 6));
    }

    private static void Happen(ConsumerWorld world, Random random)
    {
        ConsumerClient client = world.Clients[random.Next(world.Clients.Count)];
        switch (random.Next(30))
        {
            case 0:
                client.Restart();
                break;
            case 1:
                world.Leave(client, isBack: random.Next(2) == 0);
                break;
            case 2:
                world.Lose(client.Id);
                break;
            case 3:
                client.Subscribe(random.Next(3) switch { 0 => ["a"], 1 => ["b", "none"], _ => ["a", "b"] });
                break;
            case 4 when random.Next(4) == 0:
                world.Grow();
                break;
            case < 12:
                client.Follow();
                break;
            default:
                world.Beat([.. world.Clients.Where(_ => random.Next(3) == 0)], faults: 0.1);
                break;
        }
    }

    /// <summary>Some clients are gone for good, and taken out; the others are well.</summary>
    private static void Settle(ConsumerWorld world, int living)
    {
        ConsumerClient[] well = [.. world.Clients.Take(living)];
        foreach (string gone in world.Group.Members.Keys.Where(id => !well.Any(client => client.Id == id)).ToArray())
            world.Lose(gone);
        Quieten(world, well);
        Assert.Equal(ConsumerGroupState.Stable, world.Group.State);
        Assert.Equal(well.Select(client => client.Id).Order(), world.Group.Members.Keys.Order());
        Assert.All(well, client => Assert.Equal(world.Group.Members[client.Id].Current.Assigned, client.Owned));
        AssertAllIsRead(world, well);

        // Nobody comes or goes any more, and what is new is read all the same.
        world.Grow();
        Quieten(world, well);
        AssertAllIsRead(world, well);

        ConsumerGroup quiet = world.Group;
        world.Beat(well, faults: 0);
        Assert.Same(quiet, world.Group);
    }

    private static void Quieten(ConsumerWorld world, ConsumerClient[] well)
    {
        for (int i = 0; i < 12; i++)
        {
            foreach (ConsumerClient client in well)
            {
                world.Beat([client], faults: 0);
                client.Follow();
                world.Check();
            }
        }
    }

    private static void AssertAllIsRead(ConsumerWorld world, ConsumerClient[] well)
    {
        string[] read = [.. well.SelectMany(client => client.Topics).Distinct().Where(topic => topic != "none")];
        Assert.Equal(TestTopics.All(world.Topics, read), PartitionSet.Of(well.SelectMany(client => client.Owned)));
    }
}
