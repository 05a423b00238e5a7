namespace Broker.Server.Groups.Streams;

/// <summary>
/// The streams groups whose heartbeats keep finding that they cannot run. Members exit on most such statuses, so an
/// entry outlasts them, and an application that restarts in a loop counts as blocked throughout. Thread-safe.
/// </summary>
internal sealed class BlockedGroups(TimeProvider time)
{
    private const int MaxGroups = 256;

    /// <summary>Creating the internal topics or shutting down takes less than this.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    /// <summary>Longer than the five minutes for which Kubernetes delays a restart.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(6);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (long First, long Last)> _groups = [];

    public void Report(string group, bool isBlocked)
    {
        lock (_gate)
        {
            bool continues = _groups.Remove(group, out var seen) && time.GetElapsedTime(seen.Last) < Retention;
            if (!isBlocked)
                return;
            if (_groups.Count == MaxGroups)
                _groups.Remove(_groups.MinBy(each => each.Value.Last).Key);
            long now = time.GetTimestamp();
            _groups[group] = (continues ? seen.First : now, now);
        }
    }

    public string[] Lasting()
    {
        lock (_gate)
        {
            return
            [
                .. from each in _groups
                   where time.GetElapsedTime(each.Value.First, each.Value.Last) >= Grace
                   where time.GetElapsedTime(each.Value.Last) < Retention
                   select each.Key,
            ];
        }
    }
}
