namespace Broker.Server.Http;

/// <summary>A feature of each HTTP connection, by which the listener chooses one to close. Thread-safe.</summary>
internal sealed class ConnectionUse
{
    private volatile bool _isBusy;

    /// <summary>Whether an authenticated API request is in progress.</summary>
    public bool IsBusy
    {
        get => _isBusy;
        set => _isBusy = value;
    }
}
