using Broker.Model;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

/// <summary>The reports of all hosts, under <c>sites/hosts/</c> of the store. Thread-safe.</summary>
internal sealed class HostReports(IObjectStore store)
{
    private const string Prefix = "sites/hosts/";

    /// <summary>The report of a host that was removed is deleted after this time.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    private volatile string? _ownKey;

    /// <summary>The active site, whose unreadable reports are skipped even if they are current.</summary>
    public string? Active { get; init; }

    public async Task WriteAsync(HostReport report, CancellationToken cancellation)
    {
        string key = report.Role == HostRole.Leader ? LeaderKey(report.Site) : $"{Prefix}{report.Site}/{report.Broker}";
        (await store.PutAsync(key, report.Encode(), cancellation)).ThrowIfFailed();
        _ownKey = key;
    }

    /// <summary>Null if it is missing or corrupt. Its age is not set.</summary>
    public Task<HostReport?> FindLeaderAsync(string site, CancellationToken cancellation) =>
        FindAsync(LeaderKey(site), cancellation);

    /// <summary>When the site has last reported, by the store's clock; null if never.</summary>
    public async Task<DateTimeOffset?> FindLeaderTimeAsync(string site, CancellationToken cancellation)
    {
        StoreResult<ObjectInfo> found = await store.HeadAsync(LeaderKey(site), cancellation);
        return found.Status == StoreStatus.NotFound ? null : found.OrThrow().Modified;
    }

    /// <summary>The reports with their ages, by site and broker.</summary>
    /// <param name="now">By the store's clock. Null for the time of the newest report, if the caller wrote one.</param>
    public Task<List<HostReport>> ReadAllAsync(DateTimeOffset? now, CancellationToken cancellation) =>
        ReadAsync(Prefix, now, cancellation);

    /// <summary>The reports with their ages by the store's clock.</summary>
    public async Task<List<HostReport>> ReadByClockAsync(
        Func<Task<DateTimeOffset>> readClock, CancellationToken cancellation)
    {
        // Hosts go on reporting while a listing is delayed, which makes their reports seem postdated.
        List<HostReport> reports = await ReadAllAsync(await readClock(), cancellation);
        return reports.Exists(each => each.IsPostdated) ? await ReadAllAsync(await readClock(), cancellation) : reports;
    }

    /// <summary>The reports of one site, with their ages since the newest of them.</summary>
    public Task<List<HostReport>> ReadSiteAsync(string site, CancellationToken cancellation) =>
        ReadAsync($"{Prefix}{site}/", null, cancellation);

    private async Task<List<HostReport>> ReadAsync(string prefix, DateTimeOffset? now, CancellationToken cancellation)
    {
        List<ObjectInfo> objects = (await store.ListAllAsync(prefix, cancellation)).OrThrow();
        List<HostReport> reports = [];
        foreach (ObjectInfo each in objects)
        {
            TimeSpan age = (now ??= EstimateNow(objects)) - each.Modified;
            bool isPostdated = age < -HostReport.MaxAge;
            if (age > Retention)
                await store.DeleteAsync(each.Key, cancellation);
            else if (await FindListedAsync(each, age, cancellation) is { } report)
                reports.Add(report with { Age = age.Ticks < 0 ? TimeSpan.Zero : age, IsPostdated = isPostdated });
        }

        return [.. reports.OrderBy(each => each.Site, StringComparer.Ordinal).ThenBy(each => each.Broker)];
    }

    // One report from before the store's clock was set back must not make all running hosts seem stopped.
    private DateTimeOffset EstimateNow(List<ObjectInfo> objects)
    {
        int own = objects.FindIndex(each => each.Key == _ownKey);
        return objects.Where(each => own < 0 || each.Modified - objects[own].Modified < HostReport.MaxAge)
            .Max(each => each.Modified);
    }

    private static string LeaderKey(string site) => $"{Prefix}{site}/leader";

    // The last reports of a lost site may be unreadable, and must not prevent its failover. The listing has their time.
    private async Task<HostReport?> FindListedAsync(ObjectInfo listed, TimeSpan age, CancellationToken cancellation)
    {
        StoreResult<byte[]> read = await store.WithoutLongRetries.GetAsync(listed.Key, cancellation);
        string site = listed.Key[Prefix.Length..].Split('/')[0];
        return !read.IsUnreadable ? Decode(read, listed.Key)
            : listed.Key == LeaderKey(site)
                ? new(site, BrokerId.None, HostRole.Leader, "", [], [], []) { Staged = listed.Modified }
            : age < HostReport.MaxAge && site != Active ? await FindAsync(listed.Key, cancellation)
            : null;
    }

    private async Task<HostReport?> FindAsync(string key, CancellationToken cancellation) =>
        Decode(await store.GetAsync(key, cancellation), key);

    private HostReport? Decode(StoreResult<byte[]> read, string key) =>
        read.Status == StoreStatus.NotFound ? null : HostReport.Decode(read.OrThrow(), $"{store.Url}/{key}");
}
