using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Controller;
using Broker.Server.Services.Configs;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>How long a change waits for other brokers, in simulated time.</summary>
[Trait("Tier", "Default")]
public sealed class RuleChangeTests
{
    private const string Name = "jobs";

    private static readonly string[] Kinds = ["topic", "group", "broker", "protection"];

    [Theory]
    [InlineData("cut")]
    [InlineData("reject")]
    public void A_change_of_rules_outlasts_the_lease_of_a_broker_that_misses_it(string fault)
    {
        foreach (string kind in Kinds)
        {
            using var cluster = new Cluster();
            cluster.Inject(fault);
            cluster.Change("topic", validateOnly: true);
            Assert.True(cluster.VictimHasLease);

            cluster.Change(kind);

            Assert.False(cluster.VictimHasLease, kind);
            Assert.Equal([cluster.Victim], cluster.ListUnconfirmed());
        }
    }

    [Fact]
    public void A_new_metadata_leaders_first_change_outlasts_the_leases_of_the_deposed_one()
    {
        // The deposed leader's heartbeats are half a second apart, so one of the delays puts one after the change.
        foreach (int delay in (int[])[0, 100, 200, 300, 400])
        {
            using var cluster = new Cluster(isVictimController: true);
            var world = cluster.World.World;
            world.RunFor(TimeSpan.FromMilliseconds(delay));
            cluster.Inject("cut");
            world.Metadata.Depose();
            world.RunFor(TimeSpan.FromMilliseconds(20));
            Assert.Equal(cluster.Victim, world.Seat(cluster.Victim).Cluster!.Controller);

            cluster.Change("topic");

            Assert.False(cluster.VictimHasLease, $"{delay} ms");
        }
    }

    [Theory]
    [InlineData("none")]
    [InlineData("kill")]
    [InlineData("freeze")]
    [InlineData("cut")]
    [InlineData("reject")]
    public void A_broker_that_has_long_been_fenced_is_named_and_delays_no_change(string fault)
    {
        using var cluster = new Cluster();
        cluster.Inject(fault);
        cluster.World.World.RunFor(TimeSpan.FromSeconds(10));
        for (int second = 0; second < 20; second++)
        {
            Assert.InRange(cluster.Change(Kinds[second % Kinds.Length]), TimeSpan.Zero, ImageLease.Duration / 2);
            cluster.World.World.RunFor(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(fault == "none" ? [] : [cluster.Victim], cluster.ListUnconfirmed());
    }

    private sealed class Cluster : IDisposable
    {
        private readonly BrokerId _entry;
        private int _value = 30_000;

        public Cluster(bool isVictimController = false)
        {
            World.Create(Name, isQueue: false);
            BrokerId controller = World.World.Seats[0].Cluster!.Controller;
            BrokerId[] others = [.. World.World.Seats.Select(seat => seat.Id).Where(id => id != controller)];
            (_entry, Victim) = (others[0], isVictimController ? controller : others[1]);
            World.World.RunFor(TimeSpan.FromSeconds(3));
        }

        public RoutedWorld World { get; } = new();

        public BrokerId Victim { get; }

        public bool VictimHasLease =>
            ((ControllerClient)World.World.Seat(Victim).Node!.Services!.Controller).Lease!.IsHeld;

        public void Inject(string fault)
        {
            var world = World.World;
            if (fault == "kill")
                world.Seat(Victim).Kill();
            if (fault == "freeze")
                world.Seat(Victim).Life.PausedUntil = world.Queue.Now + TimeSpan.FromMinutes(5).Ticks;
            foreach (var other in world.Seats.Where(seat => seat.Id != Victim && fault is "cut" or "reject"))
            {
                world.Network.Block(Victim, other.Id, rejects: fault == "reject");
                world.Network.Block(other.Id, Victim, rejects: fault == "reject");
            }
        }

        public TimeSpan Change(string kind, bool validateOnly = false)
        {
            long began = World.World.Queue.Now;
            if (kind == "topic")
                Alter(ConfigResource.Topic, Name, "retention.ms");
            else if (kind == "group")
                Alter(ConfigResource.Group, Name, "share.record.lock.duration.ms");
            else if (kind == "broker")
                Alter(ConfigResource.Broker, "", "log.retention.ms");
            else
                World.Finish(World.Start(_entry, ProtectionOperations.Add, new(new($"p{_value++}", false))));
            return TimeSpan.FromTicks(World.World.Queue.Now - began);

            void Alter(sbyte type, string name, string key)
            {
                ConfigResource resource = new(type, name, false, [new(key, ConfigOperation.Set, $"{_value++}")]);
                ConfigAlteration configs = World.World.Seat(_entry).Node!.Services!.ConfigAlteration;
                var results = World.Run(_entry, () => configs.AlterAsync(RoutedWorld.Caller, [resource], validateOnly));
                Assert.Equal((ErrorCode.None, null), (results[0].Code, results[0].Message));
            }
        }

        public IReadOnlyList<BrokerId> ListUnconfirmed() =>
            World.Finish(World.Start(_entry, HealthOperations.ListUnconfirmedBrokers, new())).Brokers;

        public void Dispose() => World.Dispose();
    }
}
