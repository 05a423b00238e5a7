using Broker.Simulation.Worlds.Disasters.Applications;
using Broker.Simulation.Worlds.Sites;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;

namespace Broker.Simulation.Worlds.Disasters;

/// <summary>The whole cluster is lost, and <c>broker restore</c> creates another one on new hosts.</summary>
internal sealed class RestoreWorld : DisasterWorld
{
    /// <summary>Without <c>--force</c>, each attempt may wait three minutes for the old cluster.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(60);

    private int _sites;
    private long? _firstUsablePoint;

    public RestoreWorld(int seed, TextWriter? lines)
        : base(seed, lines) => Site = NewSite();

    protected override Remains? Strike(bool withholdsPoints)
    {
        // Earlier points lack the applications' topics or offsets.
        _firstUsablePoint ??= History.Points.FindLast(each => each.Point.IsComplete).Point.Number;
        RunForUpTo(6000);
        LoseCluster();

        long[] complete =
        [
            .. from each in History.Points
               where each.Point.IsComplete && each.Point.Number >= _firstUsablePoint
               select each.Point.Number,
        ];
        long? named = complete.Length > 1 && Queue.Chance(0.4) ? OneOf([.. complete[..^1].TakeLast(5)]) : null;
        Cover(named is not null ? DisasterCase.EarlierPoint
            : History.Points[^1].Point.IsComplete ? DisasterCase.LatestPoint
            : DisasterCase.LatestPointIsPartial);
        Site = NewSite();
        Note($"{Site}");
        if (Restore(new() { Point = named, Brokers = Site.Ids, Force = Queue.Chance(0.7) }) is not { } used)
            return null;

        if (used.Number != (named ?? complete[^1]))
            Findings.Add($"WrongPoint: the restore has used point {used.Number}, and not {named ?? complete[^1]}");
        Bucket.RefusesPoints = withholdsPoints;
        return StartAll(crashes: true) ? new Remains(Image.ClusterId, used) : null;
    }

    private Site NewSite() => NewSite($"site{++_sites}", OneOf(1, 11), OneOf(1, 3, 3, 3, 5), hasBackups: true);

    private void LoseCluster()
    {
        // Without its last two brokers, a cluster of five keeps its metadata quorum, and writes partial points.
        if (Site.Hosts.Length == 5 && Queue.Chance(0.7))
        {
            Array.ForEach(Site.Hosts[3..], Destroy);
            RunForUpTo(20_000);
        }

        Array.ForEach(Site.Hosts, Destroy);
        RunForUpTo(2000);
    }

    /// <summary>Repeats the command on each host until it has succeeded there. Null after a violation.</summary>
    private BackupPoint? Restore(RestoreRequest request)
    {
        List<SiteMachine> left = [.. Site.Hosts];
        BackupPoint? used = null;
        string? lastError = null;
        for (long end = Queue.Now + Timeout.Ticks; left.Count > 0 && Findings.First is null; RunForUpTo(500))
        {
            if (Queue.Now > end)
                Findings.Add($"Stuck: the restore on {left[0].Name} ends with: {lastError ?? "no result"}");
            if (OneOf([.. left]) is not { IsUp: false } host)
                continue;

            // The operator gives no consent to a partial point, and names the one that the refusal advises.
            long? advised = null;
            StartCommand(host, $"restore, point {request.Point}, force {request.Force},", async (environment, store) =>
            {
                ClusterRestore restore =
                    await ClusterRestore.PlanAsync(host.Options, environment, store, store, request, default);
                advised = restore.Plan.Point.LastComplete;
                await restore.RunAsync(_ => { }, null, default);
                used = restore.Plan.Point;
            }, error =>
            {
                if ((lastError = error) is null)
                    left.Remove(host);
                else if (advised is not null)
                    request = request with { Point = advised };
            });
        }

        return Await("the commands to exit", () => !Site.Hosts.Any(host => host.IsUp)) ? used : null;
    }
}
