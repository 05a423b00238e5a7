using Broker.Metadata;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Sites;

/// <summary>The sites of a prefix, as the store shows them.</summary>
/// <param name="Leader">The last report of the active site; null if it has written none.</param>
/// <param name="Point">The latest backup point that can be read; null if there is none.</param>
internal sealed record SiteSurvey(SiteRecord Record, HostReport? Leader, StandbySite[] Standbys, BackupPoint? Point)
{
    /// <summary>False if the newest record is unreadable, so that <see cref="Record"/> is an earlier one.</summary>
    public bool IsExact { get; init; } = true;

    /// <inheritdoc cref="SiteReview.FindStalePoint"/>
    public string? StalePoint => Point is null || IsPointOfActiveCluster
        ? SiteReview.FindStalePoint(Point, Leader)
        : $"site '{Record.Site}' has not written a backup point yet";

    /// <summary>False after a move, until the new cluster's first point.</summary>
    public bool IsPointOfActiveCluster => Point?.Cluster.Root() == Record.Cluster.Root();

    /// <summary>Whether a standby could take over now, and keep the data, its durability and access rules.</summary>
    public bool IsCovered => Record.Phase == SitePhase.Active && IsActiveSiteRunning && IsExact && StalePoint is null
        && Standbys.Select(Review).Any(each => each.SwitchProblem is null && !each.Shortfalls.Any());

    public bool IsActiveSiteRunning => Leader is { IsCurrent: true };

    /// <inheritdoc cref="SiteRecord.FindUnreported"/>
    public string? Unreported => Record.FindUnreported(Image);

    public ClusterImage Image => field ??= Point?.DecodeImage() ?? ClusterImage.Empty;

    /// <summary>How far a point's time is before the active site's last report; null if either is unknown.</summary>
    public TimeSpan? LagOf(DateTimeOffset? point) =>
        Leader?.Staged - point is not { } lag || !IsPointOfActiveCluster ? null : lag.Ticks < 0 ? TimeSpan.Zero : lag;

    public SiteReview Review(StandbySite standby) => new(standby, Image, Leader);

    public string DescribeSilence() =>
        $"Site '{Record.Site}' is the active one, but does not report to the store. If it is lost, name the standby "
        + $"site{(Standbys.Length > 0 ? ": " : "")}{string.Join(", ", Standbys.Select(each => each.Name))}.";

    /// <exception cref="BackupException">There is no such site.</exception>
    public StandbySite Find(string name) => Array.Find(Standbys, each => each.Name == name)
        ?? throw new BackupException($"Cannot move to site '{name}': {StandbySite.NotFound(name, Standbys)}.");
}
