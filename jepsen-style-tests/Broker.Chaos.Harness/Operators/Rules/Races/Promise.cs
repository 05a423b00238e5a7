namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>Where a message may be.</summary>
/// <param name="HasLeft">The queue no longer shows it, and must forward it as a dead letter or a due message.</param>
/// <param name="Target">If set, only the copy for this one of the queue's targets is meant.</param>
internal sealed record Place(string Queue, bool HasLeft = false, string? Target = null)
{
    public override string ToString() =>
        !HasLeft ? $"in {Queue}" : $"on its way from {Queue}{(Target is null ? "" : $" to {Target}")}";
}

/// <summary>A copy of a message that must be in at least one of some places.</summary>
/// <param name="Origin">Why it must exist, for the report of a violation.</param>
internal sealed record Promise(PublishedMessage Message, Place[] Places, string Origin);

/// <summary>All that can legally have happened to a promised copy in one round.</summary>
internal sealed class Fates
{
    /// <summary>The places that it can have reached.</summary>
    public List<Place> Places { get; } = [];

    /// <summary>A queue shows it, or a consumer has acknowledged it.</summary>
    public bool IsFound { get; set; }

    /// <summary>A rule that the user set, or that the protocol forces, can have discarded it.</summary>
    public bool IsExcused { get; set; }

    /// <summary>The queues whose purge or deletion can have removed it, if the reported count covers it.</summary>
    public HashSet<string> Removals { get; } = [];
}
