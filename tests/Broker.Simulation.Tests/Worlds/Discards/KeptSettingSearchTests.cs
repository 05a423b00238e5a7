using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Discards;

/// <summary>Restarts brokers with random files, and changes their configs. Only the latter may lower a value.</summary>
public sealed class KeptSettingSearchTests
{
    /// <summary>The values of each setting are in ascending order of what they keep.</summary>
    private static readonly (string Key, string[] Values)[] Choices =
    [
        ("log.retention.ms", ["60000", "604800000", "-1"]),
        ("log.retention.bytes", ["5000000", "9000000", "-1"]),
        ("offsets.retention.minutes", ["60", "10080", "50000"]),
        ("log.cleaner.delete.retention.ms", ["1000", "86400000", "99000000"]),
    ];

    [Fact]
    public void Only_a_command_lowers_what_the_cluster_keeps() => Searches.Run(fixedSeeds: 4, seed =>
    {
        var random = new Random(seed);
        var world = new ClusterWorld(seed, new WorldOptions { Brokers = 4, HasNemesis = false, HasClients = false });
        foreach (BrokerSeat seat in world.Seats)
            seat.Settings = AnyFile();
        using var routed = new RoutedWorld(world);
        int[] kept = Settle();
        for (int step = 0; step < 20; step++)
        {
            BrokerSeat seat = world.Seats[random.Next(world.Seats.Count)];
            int named = random.Next(3) == 0 ? random.Next(Choices.Length) : -1;
            if (named >= 0)
                Configure(random.Next(2) == 0 ? BrokerId.None : seat.Id, Choices[named]);
            else
                Restart(seat, AnyFile());

            int[] now = Settle();
            for (int i = 0; i < Choices.Length; i++)
                Assert.True(i == named || now[i] >= kept[i], $"step {step} lowered {Choices[i].Key}");
            kept = now;
        }

        string[] AnyFile() =>
            [.. Choices.Where(_ => random.Next(4) > 0).Select(each => $"{each.Key}={each.Values[random.Next(3)]}")];

        void Restart(BrokerSeat seat, string[] file)
        {
            seat.EndAtRandom();
            routed.Until(() => !seat.IsUp);
            seat.Settings = file;
            seat.Start();
        }

        void Configure(BrokerId broker, (string Key, string[] Values) setting)
        {
            ConfigChange change = random.Next(3) == 0
                ? new(setting.Key, ConfigOperation.Delete, null)
                : new(setting.Key, ConfigOperation.Set, setting.Values[random.Next(3)]);
            BrokerSeat first = world.Seats[0];
            Assert.Null(routed.Run(first.Id, () => first.Node!.Services!.Controller.AlterBrokerConfigsAsync(
                new(broker, false, [change], null), false, RoutedWorld.Caller.Timeout, default)).Refusal);
        }

        // Returns the rank of each setting's value, on which all brokers must agree.
        int[] Settle()
        {
            world.RunFor(TimeSpan.FromSeconds(3));
            routed.Until(() => world.MetadataLeader != BrokerId.None && world.Seats.All(each => each.IsReady
                && each.Cluster!.Image.Index == world.Metadata.Image.Index));
            return Array.ConvertAll(Choices, choice => Array.IndexOf(choice.Values, Assert.Single(world.Seats
                .Select(each => Settings.Find(choice.Key)!.ValueIn(each.Node!.Host!.Options)).Distinct())));
        }
    });
}
