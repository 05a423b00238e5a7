using Broker.Model;

namespace Broker.Client;

/// <summary>A position in a partition: its start, its end, an offset or a timestamp.</summary>
public readonly record struct StartPosition
{
    internal const long EarliestTimestamp = -2;
    internal const long LatestTimestamp = -1;
    private const long EarliestLocalTimestamp = -4;

    private StartPosition(Offset? offset, long timestamp)
    {
        Offset = offset;
        Timestamp = timestamp;
    }

    /// <summary>The log start offset: the oldest record that has not been deleted.</summary>
    public static StartPosition Earliest => new(null, EarliestTimestamp);

    /// <summary>The first record on the leader's disk. Older ones may be in remote storage.</summary>
    public static StartPosition EarliestLocal => new(null, EarliestLocalTimestamp);

    /// <summary>The end offset, so that only new records are read.</summary>
    public static StartPosition Latest => new(null, LatestTimestamp);

    internal Offset? Offset { get; }

    internal long Timestamp { get; }

    /// <summary>A specific offset.</summary>
    public static StartPosition At(Offset offset) => new(offset, 0);

    /// <summary>The first record with a timestamp at or after this time, or the end offset if there is none.</summary>
    public static StartPosition From(DateTimeOffset time) => new(null, Math.Max(0, time.ToUnixTimeMilliseconds()));
}
