using Broker.Raft.Tests.Worlds;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Broker.Simulation.Worlds.Disasters;
using Broker.Simulation.Worlds.Replicas;
using Broker.Simulation.Worlds.Sites;
using World = Broker.Simulation.Worlds.World;

namespace Broker.Simulation.Running;

/// <summary>A kind of world that a seed can be played in, as the command line calls it.</summary>
/// <param name="Run">Plays a seed, and tells it line by line where a writer is given.</param>
internal sealed record WorldKind(string Name, Func<int, TextWriter?, WorldOutcome> Run)
{
    public static readonly IReadOnlyList<WorldKind> All =
    [
        OfReplicas("replica", WorldOptions.Default),
        OfReplicas("relaxed", WorldOptions.Relaxed),
        OfClusters("cluster", WorldOptions.Default),
        OfClusters("losses", WorldOptions.Losing),
        OfClusters("groups", WorldOptions.Committing),
        OfClusters("streams", WorldOptions.Streaming),
        OfClusters("configs", WorldOptions.Configuring),
        OfClusters("transactions", WorldOptions.Transacting),
        OfClusters("compaction", WorldOptions.Compacting),
        OfClusters("queues", WorldOptions.Queueing),
        OfClusters("jobs", WorldOptions.QueueTransacting),
        OfClusters("tiering", WorldOptions.Tiering),
        OfClusters("stalls", WorldOptions.Stalling),
        OfClusters("liveness", WorldOptions.Liveness),
        OfClusters("liveness-5", WorldOptions.LivenessOfFive),
        OfClusters("distant", WorldOptions.Distant),
        OfClusters("moves", WorldOptions.Moving),
        OfClusters("gone", WorldOptions.Gone),
        OfClusters("draining", WorldOptions.Draining),
        OfClusters("large-hosts", WorldOptions.LargeHosts),
        OfReplicas("replica-large-hosts", WorldOptions.LargeHosts),
        new("operator", (seed, lines) => OperatorWorld.Search(seed, new(), lines)),
        new("rules", (seed, lines) => RuleWorld.Search(seed, new(), lines)),
        Of("sites", (seed, lines) => new SiteWorld(seed, lines)),
        Of("recover", (seed, lines) => new RecoverWorld(seed, lines)),
        Of("restore", (seed, lines) => new RestoreWorld(seed, lines)),
        Of("failover", (seed, lines) => new FailoverWorld(seed, lines)),
        new("raft", (seed, lines) => OfCores(WorldSetup.Draw(seed), lines)),
        new("raft-members", (seed, lines) => OfCores(WorldSetup.DrawMoving(seed), lines)),
        new("raft-sleep", (seed, lines) => OfCores(WorldSetup.DrawSleeping(seed), lines)),
        new("raft-relaxed", (seed, lines) => OfCores(WorldSetup.DrawRelaxed(seed), lines)),
        new("raft-torn", (seed, lines) => OfCores(WorldSetup.DrawTorn(seed), lines)),
    ];

    public static string Names => string.Join('|', All.Select(kind => kind.Name));

    /// <summary>Creates the world of a seed without running it. Null for the operators and the Raft core.</summary>
    public Func<int, TextWriter?, World>? Create { get; private init; }

    public static WorldKind Named(string name) => All.Single(kind => kind.Name == name);

    public string ReplayCommand(int seed) => $"scripts/simulate --world {Name} {seed} --trace";

    private static WorldKind OfReplicas(string name, WorldOptions options) =>
        Of(name, (seed, lines) => new ReplicaWorld(seed, options, lines));

    private static WorldKind OfClusters(string name, WorldOptions options) =>
        Of(name, (seed, lines) => new ClusterWorld(seed, options, lines));

    private static WorldKind Of(string name, Func<int, TextWriter?, World> create) =>
        new(name, (seed, lines) => WorldOutcome.Of(create(seed, lines))) { Create = create };

    private static WorldOutcome OfCores(WorldSetup setup, TextWriter? lines)
    {
        List<string>? trace = lines is null ? null : [];
        string? finding = SeedRun.Try(setup, trace);
        foreach (string line in trace ?? [])
            lines!.WriteLine(line);

        return new WorldOutcome(finding, "");
    }
}
