using Broker.Client.Metadata;
using Broker.Model;

namespace Broker.Client.Consuming;

/// <summary>
/// The partitions that are fetched from one broker. While nothing changes but their offsets, one request of the session
/// follows another, and the cursors stay busy. Guarded by the consumer state's lock.
/// </summary>
/// <param name="version">That of <see cref="CursorChanges"/> when the partitions were chosen.</param>
internal sealed class BrokerFetch(HostAndPort address, ClusterSnapshot snapshot, FetchSession session, long version)
{
    // The broker's cursors that may have unread records.
    private readonly HashSet<PartitionCursor> _holding = [];
    private long _expires = long.MaxValue;

    public HostAndPort Address => address;

    public ClusterSnapshot Snapshot => snapshot;

    public FetchSession Session => session;

    public Dictionary<TopicPartition, CursorRequest> Parts { get; } = [];

    /// <summary>Those in the last response.</summary>
    public List<CursorRequest> Served { get; } = [];

    /// <summary>How many responses have records that these cursors have not returned yet.</summary>
    public static int CountUnread(IEnumerable<PartitionCursor> cursors) =>
        cursors.SelectMany(cursor => cursor.Buffered).DistinctBy(fetched => fetched.Buffer).Count();

    /// <param name="isFetched">False for a cursor that only counts towards the read-ahead limit.</param>
    public void Add(PartitionCursor cursor, bool isFetched)
    {
        if (cursor.Buffered.Count > 0)
            _holding.Add(cursor);
        if (!isFetched)
            return;
        cursor.TriedEpoch = snapshot.LeaderOf(cursor.Partition)!.Value.Epoch;
        Parts.Add(cursor.Partition, CursorRequest.Begin(cursor));
        _expires = Math.Min(_expires, cursor.PreferredReplica?.Expires ?? long.MaxValue);
    }

    public int CountUnread()
    {
        Served.ForEach(part => _holding.Add(part.Cursor));
        _holding.RemoveWhere(static cursor => cursor.Buffered.Count == 0);
        return CountUnread(_holding);
    }

    /// <summary>Whether the next request would fetch the same partitions, and can list only the served ones.</summary>
    public bool CanContinue(ClusterSnapshot current, CursorChanges changes, long now) =>
        session.IsOpen && ReferenceEquals(current, snapshot) && changes.Version == version && now <= _expires;

    /// <summary>Frees the cursors for another request.</summary>
    public void End()
    {
        foreach (CursorRequest part in Parts.Values)
        {
            if (part.IsCurrent)
                part.Cursor.IsBusy = false;
        }
    }
}
