using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

// A running host writes other bytes every few seconds. So a reader learns whether it runs by reading twice, and needs
// only its own monotonic clock. It writes nothing, so any number of readers may watch, also with read-only keys.

/// <summary>Selects reports by their keys.</summary>
internal delegate bool ReportFilter(string site, bool isLeader);

/// <summary>The reports under <c>sites/hosts/</c>, and when this reader has seen them change. Thread-safe.</summary>
internal sealed class HostReports(IObjectStore store, TimeProvider time)
{
    private const string Prefix = "sites/hosts/";
    private const string Leader = "leader";
    private const int Width = 8;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A broker that has watched a silent report for this long deletes it.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Sighting> _seen = [];

    public async Task WriteAsync(HostReport report, CancellationToken cancellation)
    {
        byte[] bytes = (report with { Nonce = time.GetTimestamp() }).Encode();
        (await store.PutAsync(KeyOf(report), bytes, cancellation)).ThrowIfFailed();
    }

    public async Task DeleteAsync(HostReport report, CancellationToken cancellation) =>
        (await store.DeleteAsync(KeyOf(report), cancellation)).ThrowIfFailed();

    /// <summary>Null if it is missing or corrupt. The result does not show whether the site runs.</summary>
    public async Task<HostReport?> FindLeaderAsync(string site, CancellationToken cancellation)
    {
        string key = $"{Prefix}{site}/{Leader}";
        return Decode(await store.GetAsync(key, cancellation), key);
    }

    /// <summary>Reads once, so a host counts as running until the calls of this reader have found it silent.</summary>
    public async Task<List<HostReport>> ReadAsync(ReportFilter wanted, CancellationToken cancellation) =>
        ReportsOf(await LookAsync(wanted, cancellation));

    /// <summary>The <see cref="ReadAsync"/> of a site's standby hosts.</summary>
    public Task<List<HostReport>> ReadSiteAsync(string site, CancellationToken cancellation) =>
        ReadAsync((name, isLeader) => name == site && !isLeader, cancellation);

    /// <summary>
    /// Reads until each host is known to be silent, or to have reported within <see cref="HostReport.Timeout"/> before
    /// the call. That takes at most one <see cref="HostReport.Interval"/> if all hosts run.
    /// </summary>
    public Task<List<HostReport>> WatchAsync(ReportFilter wanted, CancellationToken cancellation) =>
        WatchAsync(wanted, HostReport.Timeout, cancellation);

    /// <summary>Whether the site's leader writes another report after the call has begun.</summary>
    public async Task<bool> IsReportingAsync(string site, CancellationToken cancellation) =>
        await WatchAsync((name, isLeader) => name == site && isLeader, TimeSpan.Zero, cancellation)
            is [{ IsCurrent: true }];

    private static string KeyOf(HostReport report) =>
        $"{Prefix}{report.Site}/{(report.Role == HostRole.Leader ? Leader : report.Broker.ToString())}";

    private static (string Site, bool IsLeader) Parse(string key) =>
        key[Prefix.Length..].Split('/') is var parts && parts is [_, Leader] ? (parts[0], true) : (parts[0], false);

    private async Task<List<HostReport>> WatchAsync(
        ReportFilter wanted, TimeSpan maxAge, CancellationToken cancellation)
    {
        for (long began = time.GetTimestamp(); ; await Task.Delay(PollInterval, time, cancellation))
        {
            Sighting[] all = await LookAsync(wanted, cancellation);
            if (all.All(each => SilenceOf(each) >= HostReport.Timeout
                || (each.WrittenAfter is { } after && time.GetElapsedTime(after, began) <= maxAge)))
            {
                return ReportsOf(all);
            }
        }
    }

    private List<HostReport> ReportsOf(Sighting[] sightings) =>
    [
        .. sightings.Where(each => each.Report is not null)
            .Select(each => each.Report! with { Silence = SilenceOf(each), HasChanged = each.WrittenAfter is not null })
            .OrderBy(each => each.Site, StringComparer.Ordinal).ThenBy(each => each.Broker),
    ];

    private TimeSpan SilenceOf(Sighting sighting) => sighting.LastRead > sighting.WrittenBefore
        ? time.GetElapsedTime(sighting.WrittenBefore, sighting.LastRead)
        : TimeSpan.Zero;

    private async Task<Sighting[]> LookAsync(ReportFilter wanted, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        List<ObjectInfo> listed = (await store.ListAllAsync(Prefix, cancellation)).OrThrow();
        lock (_gate)
        {
            foreach (string gone in _seen.Keys.Except(listed.Select(each => each.Key)).ToArray())
                _seen.Remove(gone);
        }

        listed.RemoveAll(each => Parse(each.Key) is var (site, isLeader) && !wanted(site, isLeader));
        var found = new Sighting?[listed.Count];
        await Concurrently.ForEachAsync(
            [.. Enumerable.Range(0, listed.Count)], Width,
            async at => found[at] = await LookAtAsync(listed[at], began, cancellation));
        return [.. found.OfType<Sighting>()];
    }

    private async Task<Sighting?> LookAtAsync(ObjectInfo listed, long began, CancellationToken cancellation)
    {
        // The last reports of a lost site may be unreadable, and must not prevent its failover.
        StoreResult<byte[]> read = await store.WithoutLongRetries.GetAsync(listed.Key, cancellation);
        HostReport? report = read.IsUnreadable ? null : Decode(read, listed.Key);
        if (report is null && !read.IsUnreadable)
            return null;

        Sighting now = Record(listed, report, read.IsOk ? read.Value : null, began);
        if (SilenceOf(now) > Retention)
            await store.DeleteAsync(listed.Key, cancellation);
        if (now.Report is not null)
            return now;
        if (Parse(listed.Key) is (var site, true))
            return now with { Report = new(site, BrokerId.None, HostRole.Leader, "", [], [], []) };

        // A running standby host must not seem to be absent.
        return now.WrittenAfter is null ? now
            : now with { Report = Decode(await store.GetAsync(listed.Key, cancellation), listed.Key) };
    }

    private Sighting Record(ObjectInfo listed, HostReport? report, byte[]? bytes, long began)
    {
        lock (_gate)
        {
            var now = new Sighting(report, bytes, listed.Modified, null, time.GetTimestamp(), began);
            if (_seen.GetValueOrDefault(listed.Key) is not { } last)
                return _seen[listed.Key] = now;
            if (began < last.LastRead)
                return last;

            // A standby of release 1.4.0 writes no nonce, and an unreadable report shows none. Their time in the store
            // stands in for it, as a value that is only tested for equality.
            bool hasChanged = (bytes is not null && last.Bytes?.SequenceEqual(bytes) == false)
                || (report?.Nonce is null && listed.Modified != last.Modified);
            now = now with { Report = report ?? last.Report, Bytes = bytes ?? last.Bytes };
            return _seen[listed.Key] = hasChanged
                ? now with { WrittenAfter = last.LastRead }
                : now with { WrittenAfter = last.WrittenAfter, WrittenBefore = last.WrittenBefore };
        }
    }

    private HostReport? Decode(StoreResult<byte[]> read, string key) =>
        read.Status == StoreStatus.NotFound ? null : HostReport.Decode(read.OrThrow(), $"{store.Url}/{key}");

    /// <summary>The last report of a host, with timestamps of this reader.</summary>
    /// <param name="Report">Null, like <paramref name="Bytes"/>, while the store has delivered none.</param>
    /// <param name="WrittenAfter">Null until the report has changed.</param>
    /// <param name="LastRead">When the last read began.</param>
    private sealed record Sighting(
        HostReport? Report, byte[]? Bytes, DateTimeOffset Modified, long? WrittenAfter, long WrittenBefore,
        long LastRead);
}
