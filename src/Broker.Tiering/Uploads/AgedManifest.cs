using Broker.Server.Partitions.Remote;

namespace Broker.Tiering.Uploads;

/// <summary>
/// The latest manifest that a replica has known for a whole grace period. Followers track it too, so that frequent
/// leader changes cannot postpone garbage collection for ever. One caller at a time.
/// </summary>
internal sealed class AgedManifest(GracePeriod grace)
{
    private RemoteManifest? _observed;
    private Func<bool>? _isDue;
    private RemoteManifest? _aged;

    public void Observe(RemoteManifest? committed)
    {
        if (_isDue?.Invoke() == true)
            (_aged, _isDue) = (_observed, null);
        if (_isDue is null && !ReferenceEquals(committed, _observed))
            (_observed, _isDue) = (committed, grace.Begin());
    }

    /// <summary>Returns each manifest once. Its garbage may be deleted now.</summary>
    public RemoteManifest? Take()
    {
        RemoteManifest? aged = _aged;
        _aged = null;
        return aged;
    }
}
