using Broker.Metadata;
using Broker.Protocol.Records;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.Selectors;

namespace Broker.Server.Queues.State;

/// <summary>The records that one fetch locks in one partition.</summary>
internal sealed class Acquisition(string member)
{
    private bool? _isSequential;

    public string Member => member;

    /// <summary>Null if the fetch does not count as a consumer.</summary>
    public PartitionConsumers.Presence? Consumer { get; set; }

    /// <summary>In ascending order.</summary>
    public List<AcquiredRange> Ranges { get; } = [];

    public int Count { get; private set; }

    /// <summary>The fetch stops at this many records.</summary>
    public int Target { get; set; }

    /// <summary>The fetch may exceed its target up to this count if that completes a batch.</summary>
    public int Ceiling { get; set; }

    /// <summary>Whether a late redelivery has lowered the target.</summary>
    public bool IsThrottled { get; set; }

    /// <summary>Expires the records that it reaches instead of locking them.</summary>
    public bool Expires { get; set; }

    public LockKind Kind { get; set; }

    /// <summary>Its locks end only when the member acknowledges them or leaves.</summary>
    public bool NeverExpires => Kind == LockKind.Session;

    /// <summary>The group's config when the fetch began. The expiry times of its records may come from that.</summary>
    public QueueRules? Config { get; set; }

    /// <summary>The member handles its records one after another, so it may hold several of an ordered group.</summary>
    public bool IsSequential
    {
        get => _isSequential ?? Kind == LockKind.Session;
        set => _isSequential = value;
    }

    /// <summary>The member follows a leadership transfer, so no delivery may be missing from one.</summary>
    public bool MovesLocks { get; set; }

    /// <summary>The member's broker can make it hold a record alone; see <see cref="IsIsolated"/>.</summary>
    public bool CanIsolate => Kind == LockKind.Session;

    public Selector? Selector { get; set; }

    /// <summary>Null if the fetch takes the ready records in offset order.</summary>
    public RecordPicker? Picker { get; set; }

    /// <summary>Whether it has records of an ordered group.</summary>
    public bool HasGroups { get; set; }

    /// <summary>Its one record may have crashed a session, which must now hold no other.</summary>
    public bool IsIsolated { get; set; }

    public bool IsFull => Count >= Target;

    public void Add(long first, long end, int deliveries)
    {
        Count += (int)(end - first);
        if (Ranges is [.., var last] && last.Last == first - 1 && last.DeliveryCount == deliveries)
            Ranges[^1] = last with { Last = end - 1 };
        else
            Ranges.Add(new AcquiredRange(first, end - 1, (short)deliveries));
    }

    public void Clear()
    {
        Ranges.Clear();
        (Count, HasGroups, IsIsolated) = (0, false, false);
    }
}

/// <param name="Last">Inclusive.</param>
internal readonly record struct AcquiredRange(long First, long Last, short DeliveryCount);

/// <summary>Consecutive records of one batch with the same times and traits.</summary>
internal readonly record struct ScheduledRun(long First, long End, DeliveryWindow Window)
{
    public RecordTraits Traits { get; init; }

    /// <summary>The size of each value, if the queue limits their sum.</summary>
    public int BodyBytes { get; init; }

    /// <summary>They do not match the fetch's selector.</summary>
    public bool IsUnmatched { get; init; }
}

/// <summary>The offsets and the size of a record batch.</summary>
internal readonly record struct BatchExtent(long First, long End, int Bytes)
{
    /// <summary>The record count of the whole batch, of which the extent may be only a part.</summary>
    public int Records { get; init; }
}
