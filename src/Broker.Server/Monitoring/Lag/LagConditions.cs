using Broker.Metadata;
using Broker.Protocol.Admin.Lag;
using Broker.Server.Groups;
using Broker.Server.Health;

namespace Broker.Server.Monitoring.Lag;

/// <summary>
/// Names the groups that are stalled or lose records. Where the broker cannot tell a fault from an abandoned group, or
/// from one that commits no offsets, the condition is only a note.
/// </summary>
internal static class LagConditions
{
    private const string Stalled = "group_stalled";
    private const string Losing = "group_losing_records";

    public static void Register(HealthConditions health, Func<IReadOnlyList<MeasuredLag>> latest)
    {
        Add(
            Stalled, Severity.Warning, each => each.IsStalledAtCommit, StallOf,
            "have made no progress while records wait; restart or fix their consumers");
        Add(
            Stalled, Severity.Note, each => each is { Status.Trend: LagStatus.Stalled, IsStalledAtCommit: false },
            StallOf, "have never committed in a partition whose records wait; check that their consumers work");
        Add(
            Losing, Severity.Warning, each => IsLosing(each) && IsUnintended(each), LossOf,
            "have lost unprocessed records, or are about to; raise the topic's retention, and add consumers");
        Add(
            Losing, Severity.Note, each => IsLosing(each) && !IsUnintended(each), LossOf,
            "are stopped and about to lose records, or had some deleted on request; start, reset or delete them");

        void Add(
            string kind, Severity severity, Func<MeasuredLag, bool> holds, Func<MeasuredLag, string> note, string text)
        {
            health.Add(
                kind, severity,
                () => latest().Where(holds).DistinctBy(each => each.Group).Count() is > 0 and int count
                    ? $"{count} group(s) {text}"
                    : null,
                (image, _) => latest().Where(holds).OrderByDescending(each => each.Lag)
                    .SelectMany(each => ResourcesOf(image, each, note(each))));
        }
    }

    // A redrive's group only marks a position among dead letters.
    private static bool IsLosing(MeasuredLag lag) => (lag.IsAtRisk || lag.Status.Skipped > 0)
        && !lag.Group.EndsWith(OffsetExpiry.RedriveSuffix, StringComparison.Ordinal);

    private static bool IsUnintended(MeasuredLag lag) => lag.HasExpired || (lag.IsRunning && lag.IsAtRisk);

    private static string StallOf(MeasuredLag lag) => $"lag {lag.Lag}, no progress for {Format(lag.StalledMs)}"
        + (lag.WaitsForTransaction ? ", behind an open transaction" : "");

    private static string LossOf(MeasuredLag lag) => lag.Status switch
    {
        { Skipped: > 0 and long skipped } => $"{skipped} records were deleted before it processed them",
        { RetentionLeftMs: >= 60_000 and long left } => $"retention may delete its next record in {Format(left)}",
        _ => "retention may delete its next record now",
    };

    private static string Format(long ms) => ms < 7_200_000 ? $"{ms / 60_000} min" : $"{ms / 3_600_000} h";

    /// <summary>The topic is a resource of its own, because other ACLs hide it.</summary>
    private static IEnumerable<Affected> ResourcesOf(ClusterImage image, MeasuredLag lag, string note)
    {
        yield return new(Affected.Group, lag.Group, Note: note);
        if (image.FindTopic(lag.Topic) is { } topic)
            yield return Affected.Of(image, topic);
    }
}
