using Broker.Model;
using Broker.Protocol;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;

namespace Broker.Server.Routing.Reading;

/// <summary>A session as a share group member: the records that it holds, and their leaders. Thread-safe.</summary>
internal sealed class LockHolder(Guid id, LockLifetime lifetime, LeaderCalls leaders, CallerAccess access)
{
    private readonly Lock _gate = new();
    private readonly List<BrokerId> _leaders = [];
    private readonly Dictionary<BrokerId, Task> _discards = [];

    // Only for session locks. Timed ones can be settled through any broker.
    private readonly Dictionary<(string Group, PartitionId Id), HeldRecords> _held = [];
    private TaskCompletionSource? _idle;
    private long _records;
    private bool _isClosed;

    public Guid Id => id;

    public LockLifetime Lifetime => lifetime;

    /// <summary>For timed locks this is an estimate.</summary>
    public bool HasRecords => Volatile.Read(ref _records) > 0;

    /// <summary>It holds a record that may crash its consumer, and must get no other until that is settled.</summary>
    public bool IsIsolating { get; set; }

    /// <summary>A partition whose next record the session can get only while it holds no other; or -1.</summary>
    public int AwaitedPartition { get; set; } = -1;

    /// <summary>Completes when the session holds no record.</summary>
    public Task WhenIdle()
    {
        lock (_gate)
        {
            return HasRecords
                ? (_idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                : Task.CompletedTask;
        }
    }

    /// <summary>Completes when the records of the last cancelled receive at a leader have been sent back.</summary>
    public Task WhenDiscarded(BrokerId leader)
    {
        lock (_gate)
            return _discards.GetValueOrDefault(leader, Task.CompletedTask);
    }

    public void AddDiscard(BrokerId leader, Task discarded)
    {
        lock (_gate)
            _discards[leader] = discarded;
    }

    public void AddLeader(BrokerId leader)
    {
        lock (_gate)
        {
            if (lifetime == LockLifetime.Session && !_leaders.Contains(leader))
                _leaders.Add(leader);
        }
    }

    public void Received(string group, PartitionId partition, BrokerId leader, ReadOnlySpan<IncomingRecord> records)
    {
        lock (_gate)
        {
            if (lifetime != LockLifetime.Session)
            {
                _records += records.Length;
                return;
            }

            if (!_held.TryGetValue((group, partition), out HeldRecords? held))
                _held[(group, partition)] = held = new() { Leader = (leader, LeaderOf(partition).Epoch) };
            int before = held.IsSettling.Count;
            foreach (IncomingRecord record in records)
                held.IsSettling[record.Offset] = false;
            _records += held.IsSettling.Count - before;
        }

        leaders.Holders.Add(this, leaders);
    }

    public void SettleTimed(int records)
    {
        lock (_gate)
            _records = lifetime == LockLifetime.Session ? _records : Math.Max(0, _records - records);
    }

    /// <summary>Call it before and after an acknowledgement. A record received again in between stays.</summary>
    public void Settle(string group, PartitionId partition, IEnumerable<long> offsets, bool isComplete)
    {
        lock (_gate)
        {
            if (!_held.TryGetValue((group, partition), out HeldRecords? held))
                return;
            foreach (long offset in offsets.Where(held.IsSettling.ContainsKey))
            {
                if (!isComplete)
                    held.IsSettling[offset] = true;
                else if (held.IsSettling[offset] && held.IsSettling.Remove(offset))
                    _records--;
            }

            if (_records == 0)
                Interlocked.Exchange(ref _idle, null)?.SetResult();
        }
    }

    /// <summary>Lists the session's records to each leader that has changed since the last call.</summary>
    public void ClaimLocks()
    {
        List<(ClaimLocksCall, HeldRecords, BrokerId)>? claims = null;
        lock (_gate)
        {
            foreach (((string group, PartitionId at), HeldRecords held) in _held)
            {
                if (LeaderOf(at) is var leader && (leader == held.Leader || leader.Broker == BrokerId.None))
                    continue;
                held.Leader = leader;
                AddLeader(leader.Broker);
                Acknowledgement[] all =
                    [.. held.IsSettling.Keys.Order().Select(each => Acknowledger.Of(each, each, Settlement.Renew))];
                var call = new ClaimLocksCall(access.Authorized, at.Topic, [new(at.Index, 0)], group, id, all);
                (claims ??= []).Add((call, held, leader.Broker));
            }
        }

        foreach ((ClaimLocksCall call, HeldRecords held, BrokerId leader) in claims ?? [])
            _ = ClaimAsync(call, held, leader);
    }

    /// <summary>Needs no retry: if a call is lost, so is its lane, and that releases the locks too.</summary>
    public void ReleaseAll()
    {
        BrokerId[] brokers;
        lock (_gate)
            brokers = [.. _leaders];
        foreach (BrokerId broker in brokers)
            _ = leaders.CallAsync(broker, new ReleaseLocksCall(access.Authorized, id));
    }

    public void Close()
    {
        lock (_gate)
            _isClosed = true;
        leaders.Holders.Remove(this);
        ReleaseAll();
    }

    private (BrokerId Broker, Term Epoch) LeaderOf(PartitionId partition) =>
        leaders.Cluster.Image.FindTopic(partition.Topic) is { } topic
        && leaders.Cluster.LeaderOf(topic, partition.Index) is var found
            ? (found.Leader, found.Epoch)
            : (BrokerId.None, default);

    private async Task ClaimAsync(ClaimLocksCall call, HeldRecords held, BrokerId leader)
    {
        using RoutedResult result = await leaders.CallAsync(leader, call);
        lock (_gate)
        {
            if (result.Parts[0].Error != ErrorCode.None)
                held.Leader = (BrokerId.None, default);
            if (!_isClosed)
                return;
        }

        // The claim may have followed the session's release.
        ReleaseAll();
    }

    private sealed class HeldRecords
    {
        /// <summary>By offset, whether an acknowledgement is in flight.</summary>
        public Dictionary<long, bool> IsSettling { get; } = [];

        /// <summary>The leader that knows that the session is alive.</summary>
        public (BrokerId Broker, Term Epoch) Leader { get; set; }
    }
}
