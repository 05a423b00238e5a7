using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Faults.Sites;

/// <summary>Makes the standby site the active one. It ends once the other site is a ready standby.</summary>
internal abstract class SiteFault : Fault
{
    private string? _effect;

    public sealed override IReadOnlyList<Aim> Aims { get; } = [Aim.All];

    public sealed override Needs Needs => Needs.Sites;

    public sealed override bool IsAlone => true;

    public sealed override bool FollowsSites => true;

    public sealed override TimeSpan? UsualDuration => Schedule.ShortestFault;

    public sealed override string? Effect => _effect;

    public sealed override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _effect = null;
        long began = Stopwatch.GetTimestamp();
        await MoveAsync(rig.Sites!, victims);
        _effect = $"site {rig.Sites!.ActiveName} was ready after {Text.Of(Stopwatch.GetElapsedTime(began))}";
        return "";
    }

    public sealed override async Task EndAsync(Rig rig)
    {
        if (_effect is null)
            return;
        await RepairAsync(rig.Sites!);
        await rig.Sites!.StartStandbysAsync(CancellationToken.None);
    }

    protected abstract Task MoveAsync(SitePair sites, IReadOnlyList<Node> active);

    protected abstract Task RepairAsync(SitePair sites);
}
