using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Hosts;

/// <summary>
/// A fault that only the cluster's timers can detect. It outlasts the recovery limit, and is never combined with
/// another fault, which would shorten it.
/// </summary>
internal abstract class HostFault : Fault
{
    private Func<Task<string?>>? _heal;
    private string? _effect;

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    public override bool IsAlone => true;

    public override bool IsSustained => true;

    public override string? Effect => _effect;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        (string detail, _heal) = await InjectAsync(rig, victims[0], dice);
        return detail;
    }

    public override async Task EndAsync(Rig rig)
    {
        (Func<Task<string?>>? heal, _heal) = (_heal, null);
        _effect = heal is null ? null : await heal();
    }

    /// <returns>The text for the history, and a function that heals the fault and returns its effect.</returns>
    protected abstract Task<(string Detail, Func<Task<string?>> Heal)> InjectAsync(Rig rig, Node target, Random dice);
}
