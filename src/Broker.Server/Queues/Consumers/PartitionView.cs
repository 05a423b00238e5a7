namespace Broker.Server.Queues.Consumers;

/// <summary>The strength of a sole consumer's claim in one partition. The numbers are sent between brokers.</summary>
internal enum SoleState
{
    /// <summary>The partition has no reachable leader, or its reservation failed.</summary>
    Unknown = -1,

    /// <summary>It has left or stopped polling, and has no locks; or there is none.</summary>
    Gone = 0,

    /// <summary>The leader is new, and waits for it.</summary>
    Awaited = 1,
    Live = 2,

    /// <summary>It has locks, or a transaction holds its records.</summary>
    Holding = 3,
}

/// <summary>What one partition's leader knows about the consumers of a group. It is sent between brokers.</summary>
/// <param name="Sole">The member for which the partition is reserved, or null.</param>
/// <param name="Partitions">The most partitions that a reservation has covered in this term.</param>
internal sealed record PartitionView(string? Sole, SoleState State, int Partitions)
{
    public static readonly PartitionView Unused = new(null, SoleState.Gone, 0);
    public static readonly PartitionView Unavailable = new(null, SoleState.Unknown, 0);

    public bool IsExclusive { get; init; }

    public bool IsConfirmed { get; init; }

    /// <summary>Whether it has an ordinary consumer other than the candidate.</summary>
    public bool HasRivals { get; init; }

    /// <summary>Of the sole consumer; null if this leader has not seen it.</summary>
    public string? ClientId { get; init; }

    public string? Host { get; init; }

    /// <summary>Whether all partitions responded, and none knows of added ones.</summary>
    public static bool AreComplete(PartitionView[] views) =>
        Array.TrueForAll(views, each => each.State != SoleState.Unknown && each.Partitions <= views.Length);

    /// <summary>The strongest claim, and among equal ones that of the first partition; null if all are gone.</summary>
    public static PartitionView? IncumbentOf(IEnumerable<PartitionView> views) =>
        views.Where(each => each.State > SoleState.Gone).MaxBy(each => each.State);
}
