using Broker.Model;

namespace Broker.Replication;

/// <summary>Which side wins a tied election in a group. Every replica must reach the same result.</summary>
internal static class ElectionTies
{
    /// <summary>2^32 over the golden ratio: its multiples split most regular sequences of indexes evenly.</summary>
    private const uint Golden = 0x9E3779B9;

    public static bool GoToHigherId(PartitionId id) =>
        unchecked(((uint)id.Index + id.Topic.Value.ToByteArray()[0]) * Golden) >> 31 == 1;
}
