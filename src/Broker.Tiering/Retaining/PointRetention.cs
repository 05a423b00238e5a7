using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Discarding;

namespace Broker.Tiering.Retaining;

/// <summary>Chooses the points to keep: the newest ones, and the first of each recent hour and day. Pure.</summary>
internal sealed record PointRetention(int Newest, int Hours = 0, int Days = 0)
{
    /// <summary>A sweep lists all objects, so it runs only a dozen times while the newest points turn over.</summary>
    public int PointsPerSweep => Math.Clamp(Newest / 12, 1, 10);

    /// <summary>The points from which topics are being restored.</summary>
    public ImmutableArray<long> InUse { get; init; } = [];

    public static PointRetention Of(DiscardRules rules) => Of(rules.Options.Backup, rules.Image);

    public static PointRetention Of(BackupOptions options, ClusterImage image)
    {
        (int hours, int days) = options.History;
        return new(options.RetainedPoints, hours, days)
        {
            InUse = [.. image.TopicRestores.Values.Select(restore => restore.Point)],
        };
    }

    public bool KeepsAllOf(PointRetention other) =>
        Newest >= other.Newest && Hours >= other.Hours && Days >= other.Days && other.InUse.All(InUse.Contains);

    /// <param name="points">Ascending, with the store's times. Ages count from the last.</param>
    public HashSet<long> Select(IReadOnlyList<(long Number, DateTimeOffset Written)> points, long latest)
    {
        return
        [
            .. points.Select(each => each.Number).Where(number => number > latest - Newest),
            .. FirstOfEach(TimeSpan.TicksPerHour, Hours),
            .. FirstOfEach(TimeSpan.TicksPerDay, Days),
            .. InUse,
        ];

        IEnumerable<long> FirstOfEach(long period, int count) =>
            from point in points
            group point.Number by point.Written.UtcTicks / period into same
            where count > 0 && same.Key >= (points[^1].Written.UtcTicks / period) - count
            select same.First();
    }
}
