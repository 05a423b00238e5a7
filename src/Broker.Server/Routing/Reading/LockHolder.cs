using Broker.Model;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;

namespace Broker.Server.Routing.Reading;

/// <summary>A session as a share group member, and the brokers on which it may hold locks. Thread-safe.</summary>
internal sealed class LockHolder(Guid id, LockLifetime lifetime)
{
    private readonly List<BrokerId> _leaders = [];
    private long _records;

    public Guid Id => id;

    public LockLifetime Lifetime => lifetime;

    /// <summary>An estimate, because other sessions and transactions can settle its records.</summary>
    public bool HasRecords => Volatile.Read(ref _records) > 0;

    public void CountRecords(int change)
    {
        if (Interlocked.Add(ref _records, change) is < 0 and long excess)
            Interlocked.Add(ref _records, -excess);
    }

    public void AddLeader(BrokerId leader)
    {
        lock (_leaders)
        {
            if (lifetime == LockLifetime.Session && !_leaders.Contains(leader))
                _leaders.Add(leader);
        }
    }

    /// <summary>Needs no retry: if a call is lost, so is its lane, and that releases the locks too.</summary>
    public void ReleaseAll(LeaderCalls leaders, CallContext caller)
    {
        BrokerId[] brokers;
        lock (_leaders)
            brokers = [.. _leaders];
        foreach (BrokerId broker in brokers)
            _ = leaders.CallAsync(broker, new ReleaseLocksCall(caller, id));
    }
}
