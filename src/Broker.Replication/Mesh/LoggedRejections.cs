using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Remembers the handshake rejections that were logged, because a rejected broker keeps retrying on every lane. Any
/// thread.
/// </summary>
internal sealed class LoggedRejections
{
    /// <summary>The set is cleared at this size, so that remote callers cannot exhaust memory.</summary>
    private const int Most = 1000;

    private readonly Lock _gate = new();
    private readonly HashSet<(ProcessIncarnation Process, string Reason)> _told = [];

    /// <summary>Returns true once for each combination of remote process and reason.</summary>
    public bool IsNews(ProcessIncarnation process, string reason)
    {
        lock (_gate)
        {
            if (_told.Count == Most)
                _told.Clear();
            return _told.Add((process, reason));
        }
    }
}
