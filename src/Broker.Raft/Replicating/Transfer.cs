using Broker.Model;

namespace Broker.Raft;

/// <summary>A leadership transfer (§3.10): its target, and the tick at which it started.</summary>
internal readonly record struct Transfer(BrokerId To, long Since)
{
    public static readonly Transfer None = new(BrokerId.None, 0);

    public bool InProgress => To != BrokerId.None;
}
