using Microsoft.AspNetCore.Connections;

namespace Broker.Server.Http;

/// <summary>A feature of each HTTP connection, by which the listener chooses one to close. Thread-safe.</summary>
internal sealed class ConnectionUse(ConnectionContext socket)
{
    private volatile bool _isBusy;
    private volatile bool _hasWaited;
    private volatile Func<bool>? _isProtected;

    public ConnectionContext Socket => socket;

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

    /// <summary>Whether closing it now would waste its TLS handshake.</summary>
    public bool IsProtected => _isProtected?.Invoke() == true;

    public void Protect(TimeSpan duration, TimeProvider time)
    {
        long since = time.GetTimestamp();
        _isProtected = () => time.GetElapsedTime(since) < duration;
    }
}
