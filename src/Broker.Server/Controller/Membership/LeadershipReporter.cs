using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// Collects the leadership and ISR reports of the partitions that this broker leads. A partition is reported in every
/// heartbeat until the image agrees, so a lost report or a metadata failover needs no special handling. A partition
/// whose state is in the image is not reported.
/// </summary>
internal sealed class LeadershipReporter
{
    /// <summary>Idle heartbeats between two comparisons of all led partitions with the image.</summary>
    public const int BeatsPerSweep = 10;

    // Heartbeats with changes are this many times as frequent at most, and must not make the sweeps so.
    private const int WeightOfIdleBeat = 10 * BrokerLifecycle.MaxBeatsPerTick;

    // A burst, as when a broker returns with thousands of partitions, is spread over several heartbeats.
    internal const int MostPerBeat = 2_000;

    /// <summary>
    /// Up to this many reports are sent and committed at once, because the creation of a topic may be waiting for them.
    /// More wait for the controller's tick, so that a failover takes few heartbeats and metadata entries.
    /// </summary>
    internal const int MaxUrgent = 16;

    private readonly Lock _gate = new();
    private readonly SortedSet<PartitionId> _unsaid = [];

    /// <summary>The same partitions. A reported one moves to the end, so that all get their turn.</summary>
    private readonly LinkedList<PartitionId> _order = [];

    private readonly Func<PartitionId, LeadershipReport?> _current;
    private int _beats;
    private bool _hasNew;

    /// <param name="current">Returns a partition's current report; null if this broker does not lead it.</param>
    public LeadershipReporter(Func<PartitionId, LeadershipReport?> current) => _current = current;

    /// <summary>Fires when there is something to report.</summary>
    public Pulse Due { get; } = new();

    /// <summary>The partitions that this broker leads. Sweeping them repairs any missed notification.</summary>
    public Func<IEnumerable<PartitionId>> Led { get; init; } = () => [];

    public bool HasUnsaid
    {
        get
        {
            lock (_gate)
                return _unsaid.Count > 0;
        }
    }

    /// <summary>Whether few partitions are waiting for the image, and one of them was not reported yet.</summary>
    public bool IsUrgent
    {
        get
        {
            lock (_gate)
                return _hasNew && _unsaid.Count <= MaxUrgent;
        }
    }

    /// <summary>The partition's leadership or in-sync replicas have changed on this broker. Thread-safe.</summary>
    public void Changed(PartitionId partition)
    {
        // A follower has nothing to report, and must not cause a heartbeat.
        if (_current(partition) is null)
            return;

        lock (_gate)
        {
            if (!TryAdd(partition))
                return;
            _hasNew = true;
        }

        Due.Fire();
    }

    /// <summary>
    /// Call when a partition's report is applied to the image. This broker's own report may be outdated by then: a
    /// change that was reverted while its report was in flight looked like no change until now.
    /// </summary>
    public void Told(PartitionId partition, bool byThisBroker)
    {
        if (byThisBroker)
            Changed(partition);
    }

    /// <summary>One caller at a time.</summary>
    public ImmutableArray<LeadershipReport> Take(ClusterImage image)
    {
        _beats += HasUnsaid ? 1 : WeightOfIdleBeat;
        if (_beats >= BeatsPerSweep * WeightOfIdleBeat)
        {
            _beats = 0;
            foreach (PartitionId id in Led().Where(id => Unreported(id, image) is not null).Order())
                Changed(id);
        }

        int left;
        lock (_gate)
            (left, _hasNew) = (_unsaid.Count, false);

        ImmutableArray<LeadershipReport>.Builder reports = ImmutableArray.CreateBuilder<LeadershipReport>();
        for (; left > 0 && reports.Count < MostPerBeat; left--)
        {
            // Removed first, so that a concurrent change adds it again.
            PartitionId id = RemoveFirst();
            if (Unreported(id, image) is not { } report)
                continue;

            reports.Add(report);
            _ = TryAdd(id);
        }

        return reports.ToImmutable();
    }

    private bool TryAdd(PartitionId id)
    {
        lock (_gate)
        {
            if (!_unsaid.Add(id))
                return false;

            _order.AddLast(id);
            return true;
        }
    }

    private PartitionId RemoveFirst()
    {
        lock (_gate)
        {
            PartitionId id = _order.First!.Value;
            _order.RemoveFirst();
            _unsaid.Remove(id);
            return id;
        }
    }

    private LeadershipReport? Unreported(PartitionId id, ClusterImage image) =>
        _current(id) is { } report && image.FindPartition(id) is { } known && !Agrees(known, report) ? report : null;

    private static bool Agrees(PartitionImage known, LeadershipReport report) =>
        known.Term > report.Term
        || (known.Term == report.Term && known.Leader == report.Leader && known.InSync.SequenceEqual(report.InSync));
}
