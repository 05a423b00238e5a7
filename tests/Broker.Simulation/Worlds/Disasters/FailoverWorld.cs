using Broker.Simulation.Worlds.Disasters.Applications;
using Broker.Simulation.Worlds.Sites;
using Broker.Tiering.Backups;

namespace Broker.Simulation.Worlds.Disasters;

/// <summary>Two sites, with applications that run through a failover, and often through a second move.</summary>
internal sealed class FailoverWorld : SiteWorld, IDisasterWorld
{
    private readonly RunningApplications _applications;

    public FailoverWorld(int seed, TextWriter? lines)
        : base(seed, lines, RunningApplications.Settings) => _applications = new RunningApplications(this);

    public int Lost => _applications.Lost;

    protected override string? Live()
    {
        var moves = new SiteMoves(this);
        if (Begin() && _applications.Begin(East) && moves.Settle() && Survive(moves, moves.FailOverAtRandom)
            && Queue.Chance(0.5))
        {
            Survive(moves, OneOf<Action>(moves.FailOverAtRandom, moves.MoveAtRandom));
        }

        return Findings.First;
    }

    private bool Survive(SiteMoves moves, Action move)
    {
        long before = History.Latest!.Number;
        move();
        if (!moves.Settle())
            return false;

        BackupPoint[] points = [.. History.TakeoversAfter(before).Select(each => History.PointOf(each.Takeover!))];
        return _applications.Check(new(History.Latest.Cluster, points));
    }
}
