namespace Broker.Server.Queues.State;

/// <summary>What decides a record's turn. The default is a record without any of it.</summary>
/// <param name="Urgency">The priority minus <see cref="DefaultPriority"/>.</param>
/// <param name="Group">The hash of its ordered group, or 0. Two groups with one hash only lose concurrency.</param>
/// <param name="Correlation">The hash of its correlation id, or 0.</param>
internal readonly record struct RecordTraits(int Urgency, ulong Group, uint Correlation)
{
    public const int DefaultPriority = 4;
    public const int MaxPriority = 9;
    public const int MaxQuorumPriority = 31;

    /// <summary>FNV-1a, but never 0 in its lower half. It is not stored.</summary>
    public static ulong Hash(ReadOnlySpan<byte> id)
    {
        ulong hash = 14_695_981_039_346_656_037;
        foreach (byte each in id)
            hash = unchecked((hash ^ each) * 1_099_511_628_211);
        return unchecked((uint)hash) == 0 ? hash + 1 : hash;
    }

    public static uint CorrelationOf(ReadOnlySpan<byte> id) => unchecked((uint)Hash(id));
}
