using Broker.Metadata;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Connects DotNext's node to the other voters and to this broker's view of the leadership. Suspending cuts both, which
/// Raft treats as a network partition. Unlike resigning, it needs none of the locks that DotNext holds while it waits
/// for the disk. Thread-safe.
/// </summary>
internal sealed class VoterGate(ImageFeed feed)
{
    private readonly Lock _gate = new();
    private volatile CancellationTokenSource _suspended = new();
    private (MetadataLeadership Leadership, CancellationToken Ended) _latest = (MetadataLeadership.None, default);
    private volatile bool _knowsLeader;

    /// <summary>Cancelled by the current or the next suspension.</summary>
    public CancellationToken Suspended => _suspended.Token;

    public bool IsSuspended => _suspended.IsCancellationRequested;

    /// <summary>This voter leads, or hears the leader. Does not take the lock, which waits for the feed.</summary>
    public bool HearsLeader => !IsSuspended && _knowsLeader;

    public void ThrowIfSuspended()
    {
        if (IsSuspended)
            throw new IOException("This voter is suspended.");
    }

    /// <summary>Ties the connection's life to the gate: it is aborted as soon as the voter is suspended.</summary>
    public VoterConnection Admit(VoterConnection connection)
    {
        CancellationTokenRegistration registration = Suspended.Register(connection.Abort);
        connection.ConnectionClosed.Register(() => registration.Unregister());
        return connection;
    }

    /// <summary>Publishes the leadership as DotNext sees it, unless the voter is suspended.</summary>
    public void Lead(MetadataLeadership leadership, CancellationToken ended = default)
    {
        lock (_gate)
        {
            if (ended.IsCancellationRequested)
                return;

            // Still hearing no leader must not replace one that another broker has reported meanwhile.
            bool isNews = leadership.Leader != BrokerId.None || HearsLeader;
            (_latest, _knowsLeader) = ((leadership, ended), leadership.Leader != BrokerId.None);
            if (isNews && !IsSuspended)
                feed.Lead(leadership, ended);
        }
    }

    /// <summary>Publishes the leadership that another broker reports, unless DotNext knows the leader itself.</summary>
    public void Relay(MetadataLeadership leadership)
    {
        lock (_gate)
        {
            if (!HearsLeader)
                feed.Lead(leadership);
        }
    }

    public Task SuspendAsync()
    {
        lock (_gate)
        {
            Task aborted = _suspended.CancelAsync();
            feed.Lead(feed.Leadership with { Leader = BrokerId.None });
            return aborted;
        }
    }

    public void Resume()
    {
        lock (_gate)
        {
            _suspended = new CancellationTokenSource();
            if (HearsLeader && _latest.Leadership.Term >= feed.LeaderTerm)
                feed.Lead(_latest.Leadership, _latest.Ended);
        }
    }
}
