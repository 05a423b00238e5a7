using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Faults.Storage;

/// <summary>Disk calls block while the process and its network keep working.</summary>
internal sealed class HungDisk(string name, DiskCalls calls, string description) : Fault
{
    private IReadOnlyDictionary<Node, DiskShim> _shims = ImmutableDictionary<Node, DiskShim>.Empty;
    private int _blockedBefore;

    public override string Name => name;

    public override string Description => description;

    public override IReadOnlyList<Aim> Aims { get; } =
        [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One, Aim.Majority];

    // A broker can neither start nor shut down on a hung disk.
    public override bool IsAlone => true;

    public override bool IsSustained => true;

    public override string Outcome => $"{Blocked - _blockedBefore} calls were blocked";

    public override string? Effect => Blocked > _blockedBefore ? Outcome : null;

    private int Blocked => _shims.Values.Sum(shim => shim.Blocked);

    public override Needs Needs => Needs.Compiler;

    public override async Task PrepareAsync(Rig rig) => _shims = await rig.Disks.PrepareShimsAsync();

    public override Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _blockedBefore = Blocked;
        foreach (Node node in victims)
            _shims[node].Hang(calls);
        return Task.FromResult("");
    }

    public override Task EndAsync(Rig rig)
    {
        foreach (DiskShim shim in _shims.Values)
            shim.Hang(DiskCalls.None);
        return Task.CompletedTask;
    }
}
