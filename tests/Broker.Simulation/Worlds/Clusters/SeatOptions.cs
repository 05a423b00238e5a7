using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Compaction;
using Broker.Server.Configuration;
using Broker.Simulation.Network;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// How a world's brokers are set. Most of it follows from the seed and is not drawn, so that what one setting adds to
/// some worlds leaves the others as they would be without.
/// </summary>
internal static class SeatOptions
{
    public static string RackOf(BrokerId id) => $"rack-{id}";

    public static BrokerOptions Of(ClusterWorld world, BrokerId id)
    {
        string voters = string.Join(',', world.Seats.Take(ClusterWorld.Voters).Select(
            seat => $"{seat.Id}@{SimulatedNetwork.AddressOf(seat.Id)}"));
        string remote = world.Options.HasTiering ? SimulatedBucket.Settings : "";
        string json = string.Create(
            CultureInfo.InvariantCulture,
            $$"""
            {
              "broker.id": {{id.Value}}, "data.dir": "/data", "balancer.enable": false, {{remote}}
              "listeners.client.bind": "{{ClientNetwork.AddressOf(id)}}", "allow.insecure.listeners": true,
              "peer.bind": "{{SimulatedNetwork.AddressOf(id)}}", "metadata.voters": "{{voters}}"
            }
            """);
        string[] arguments = [.. world.Options.Settings.Concat(world.Seat(id).Settings).Select(each => $"--{each}")];
        BrokerOptions loaded = BrokerOptionsLoader.Load("simulated", json, [], arguments);
        loaded = world.Bucket?.Configure(loaded) ?? loaded;
        return loaded with
        {
            Rack = world.HasRacks ? RackOf(id) : null,
            HasNearReaders = world.HasRacks,
            Authorization =
                world.Options.HasAcls ? new() { IsEnabled = true, AllowIfNoAclFound = true } : loaded.Authorization,
            Topics = loaded.Topics with
            {
                RetentionCheckInterval = world.Options.HasDefaultCleanup
                    ? loaded.Topics.RetentionCheckInterval
                    : TimeSpan.FromMilliseconds(300 + (world.Seed % 700)),
            },
            Offsets = loaded.Offsets with
            {
                TopicPartitions = ClusterWorld.OffsetsPartitions,
                CommitTimeout = TimeSpan.FromSeconds(1),
            },
            Groups = loaded.Groups with
            {
                InitialRebalanceDelay = TimeSpan.FromMilliseconds(world.Seed % 300),
                MinSessionTimeout = TimeSpan.FromMilliseconds(100),
                Streams = loaded.Groups.Streams with
                {
                    SessionTimeout = TimeSpan.FromMilliseconds(400 + (world.Seed * 31L % 1500)),
                    HeartbeatInterval = TimeSpan.FromMilliseconds(100),
                    InitialRebalanceDelay = TimeSpan.FromMilliseconds(world.Seed % 300),
                    StandbyReplicas = 1,
                },
                Consumers = loaded.Groups.Consumers with
                {
                    SessionTimeout = TimeSpan.FromMilliseconds(400 + (world.Seed * 31L % 1500)),
                    HeartbeatInterval = TimeSpan.FromMilliseconds(100),
                    Assignors = world.Seed % 3 == 0 ? ["range"] : ["uniform"],
                },
            },
            Transactions = loaded.Transactions with { TopicPartitions = 2 },
            TailCacheBytes = world.TailCacheBytes,
            Leadership = world.Leadership,
            Moves = loaded.Moves with { ConcurrentPartitions = world.MovesAtOnce },
            Rebuilds = RebuildsOf(world),
            DiskReserveBytes = world.Options.DiskReserveBytes,
            DiskStallTimeout = world.Options.MonitorsDisks ? StallTrial.Deadline : TimeSpan.Zero,
            JournalBytes = world.JournalBytes,
            Compaction = world.Options.HasDefaultCleanup ? loaded.Compaction : CompactionOf(world),
            Scrub = new ScrubOptions
            {
                Interval = world.HostOptions.ScrubInterval,
                BytesPerSecond = world.HostOptions.ScrubBytesPerSecond,
            },
        };
    }

    // Damage that nobody happens to read has to be met before the next disk loses something.
    public static ReplicaHostOptions WithScrub(ClusterWorld world, ReplicaHostOptions drawn) =>
        world.HasLosses && drawn.ScrubInterval == TimeSpan.Zero
            ? drawn with { ScrubInterval = TimeSpan.FromMilliseconds(100 + (world.Seed % 400)) }
            : drawn;

    // In every fourth world leaderships go back in the middle of everything; not drawn, so that the other worlds are
    // as they would be without.
    public static LeadershipOptions LeadershipOf(int seed) => new()
    {
        IsRebalanced = seed % 4 == 0,
        RebalanceDelay = TimeSpan.FromMilliseconds(seed * 97L % 4000),
        RebalanceRate = 1 + (seed % 100 * 7 % 100),
    };

    // A cluster in which replicas move may be younger than its brokers, and grows up while it is tormented.
    public static int FoundingLevelOf(WorldOptions options, int seed) =>
        options is { HasMoves: true, HasOperators: true }
            ? FeatureLevel.Oldest + (seed % FeatureLevel.Floor)
            : FeatureLevel.Newest;

    // Where logs are compacted, that goes on without those who are away, and they are built anew.
    private static bool IsImpatient(ClusterWorld world) => world.Options.LosesABroker
        || (world.Options is { HasMoves: true, HasNemesis: true } && world.Seed % 2 == 0)
        || (world.Options.HasCompaction && world.Seed % 4 != 0);

    // Where brokers are waited for a moment only, replicas are rebuilt in the middle of everything. Not drawn either.
    private static RebuildOptions RebuildsOf(ClusterWorld world) => new()
    {
        IsOn = true,
        Delay = TimeSpan.FromMilliseconds(IsImpatient(world) ? 300 + (world.Seed * 131L % 1500) : 600_000),
        ConcurrentPartitions = 1 + (world.Seed % 8),
    };

    // Every third has so little memory that most passes are partial ones.
    private static CompactionOptions CompactionOf(ClusterWorld world) => new()
    {
        Interval = TimeSpan.FromMilliseconds(world.Options.HasCompaction ? 20 + (world.Seed * 37L % 300) : 0),
        BytesPerSecond = 64 << 10 << (world.Seed % 6),
        TableBytes = world.Seed % 3 == 0 ? 400 : 1 << 16,
    };
}
