using Broker.Tiering.Backups;
using Broker.Tiering.Stores;
using Broker.Tiering.Verifying;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// Compares the health of a cluster with its bucket. It holds once the scrub has had time for a pass.
/// </summary>
internal sealed class HealthyIsRestorable(ClusterWorld world)
{
    // Every call of this store completes at once.
    private readonly BackupArchive _archive = new(new MemoryStore(world.Bucket!.Objects));

    public long[] Points => [.. _archive.ListPointsAsync(default).Result.Select(each => each.Number)];

    public string[] Warnings =>
    [
        .. world.Seats.Where(seat => seat.IsReady).SelectMany(seat => world.Bucket!.HealthOf(seat.Id))
            .Select(each => each.Kind).Where(kind => kind.StartsWith("backup_", StringComparison.Ordinal)),
    ];

    public IReadOnlyList<string> ProblemsOf(long number) => _archive.FindPointAsync(number, default).Result is { } point
        ? new BackupVerifier(_archive, isQuick: false).VerifyAsync(point, default).Result.Problems
        : ["the point is corrupt"];

    /// <summary>Returns the violation, if there is one.</summary>
    public string? Check()
    {
        (long[] points, string[] warnings) = (Points, Warnings);
        return points
            .Where(each => each == points[^1] ? !warnings.Contains("backup_incomplete") : warnings.Length == 0)
            .SelectMany(
                ProblemsOf, (point, problem) => $"health is clean, but point {point} cannot be restored: {problem}")
            .FirstOrDefault();
    }
}
