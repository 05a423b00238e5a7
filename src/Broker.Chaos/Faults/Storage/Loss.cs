using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Storage;

/// <summary>
/// One broker's files lose something while it is down. What a majority promised is kept only as long as the others
/// keep it, so nothing else is broken until this broker counts again.
/// </summary>
internal abstract class Loss : Fault
{
    private Node? _loser;

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    public override bool IsAlone => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _loser = victims[0];

        bool kills = dice.Next(2) == 0;
        await (kills ? _loser.KillAsync() : _loser.StopAsync());
        string effect = Lose(_loser, dice);
        return effect == NoEffect ? effect : $"{effect} after {(kills ? "SIGKILL" : "a clean stop")}";
    }

    public override async Task EndAsync(Rig rig)
    {
        if (_loser is { } back)
        {
            _loser = null;
            await back.StartAsync();
            await rig.Cluster.WaitReadyAsync(back, CancellationToken.None);
            await FindAsync();
            await rig.Cluster.FindMissingAsync(CancellationToken.None);
        }
    }

    /// <summary>Waits until the broker has found out, where it does not look everywhere at its start.</summary>
    protected virtual Task FindAsync() => Task.CompletedTask;

    /// <returns>What is lost.</returns>
    protected abstract string Lose(Node node, Random dice);
}
