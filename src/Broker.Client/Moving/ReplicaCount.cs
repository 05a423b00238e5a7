namespace Broker.Client.Moving;

/// <summary>The replicas that are assigned to a broker, including those that are being added or removed.</summary>
internal sealed class ReplicaCount(int total, int hidden)
{
    /// <summary>The replicas of all topics.</summary>
    public int Total { get; } = total;

    /// <summary>Those of topics that the caller may not describe.</summary>
    public int Hidden { get; } = hidden;
}
