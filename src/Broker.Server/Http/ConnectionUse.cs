namespace Broker.Server.Http;

/// <summary>A feature of each HTTP connection, by which the listener chooses one to close. Thread-safe.</summary>
internal sealed class ConnectionUse
{
    private volatile bool _isBusy;
    private volatile bool _hasWaited;

    /// <summary>Whether an authenticated API request is in progress.</summary>
    public bool IsBusy
    {
        get => _isBusy;
        set => _isBusy = value;
    }

    /// <summary>Whether an authenticated request on it has waited for records, as those of a queue worker do.</summary>
    public bool HasWaited
    {
        get => _hasWaited;
        set => _hasWaited = value;
    }
}
