using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Storage;

/// <summary>
/// Corrupts one disk at the worst moment. A minority misses some writes, the other brokers go down, and the corrupted
/// broker restarts together with that minority. They form a majority without an intact copy of those writes.
/// </summary>
internal abstract class QuorumCorruption : Fault
{
    private static readonly TimeSpan LagTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(8);

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    public override int Impairs(int victims, int brokers) => brokers;

    public override bool IsAlone => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        Node victim = victims[0];
        Node[] others = [.. rig.Cluster.Nodes.Where(node => node != victim)];
        dice.Shuffle(others);
        Node[] lagging = others[..(others.Length / 2)];
        await Task.WhenAll(lagging.Select(node => node.StopAsync()));
        await Task.Delay(LagTime);

        bool kills = Kills(dice);
        await Task.WhenAll(rig.Cluster.Nodes.Select(node => kills ? node.KillAsync() : node.StopAsync()));
        string? effect = Corrupt(victim, dice);
        await Task.WhenAll(lagging.Append(victim).Select(node => node.StartAsync()));
        await Task.Delay(ElectionTime);
        return effect is null
            ? NoEffect
            : $"{effect} after {(kills ? "SIGKILL" : "a clean stop")}; "
                + $"lagging: {string.Join(", ", lagging.Select(node => node.Id))}";
    }

    public override async Task EndAsync(Rig rig)
    {
        await Task.WhenAll(rig.Cluster.Nodes.Select(node => node.StartAsync()));
        await rig.Cluster.FindMissingAsync(CancellationToken.None);
    }

    protected abstract bool Kills(Random dice);

    /// <returns>What was corrupted; null if there was no suitable file.</returns>
    protected abstract string? Corrupt(Node node, Random dice);
}
