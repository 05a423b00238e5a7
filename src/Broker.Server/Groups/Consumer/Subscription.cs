using Broker.Server.Groups.Moving;
using Broker.Server.Groups.Streams;

namespace Broker.Server.Groups.Consumer;

/// <summary>A member's client details and subscription.</summary>
internal sealed record Subscription
{
    public static readonly Subscription None = new();

    /// <summary>Null: not a static member.</summary>
    public string? InstanceId { get; init; }

    /// <summary>Null if the member sent no rack.</summary>
    public string? RackId { get; init; }

    public string ClientId { get; init; } = "";

    public string ClientHost { get; init; } = "";

    /// <summary>How long the member may take to revoke partitions.</summary>
    public TimeSpan RebalanceTimeout { get; init; }

    /// <summary>Sorted, without duplicates.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>Also subscribes to the topics whose whole name matches; null for none.</summary>
    public string? Pattern { get; init; }

    /// <summary>Null if the member has no preference.</summary>
    public string? Assignor { get; init; }

    /// <summary>Null for a member of the consumer protocol.</summary>
    public ClassicSide? Classic { get; init; }

    /// <summary>Null unless the member is a thread of a Kafka Streams application.</summary>
    public StreamsProcess? Process { get; init; }

    /// <summary>Whether the two are equal in every field that affects the assignment.</summary>
    public bool SharesAs(Subscription other) =>
        Topics.SequenceEqual(other.Topics) && Pattern == other.Pattern && Assignor == other.Assignor
        && RackId == other.RackId && Process == other.Process;

    public bool Equals(Subscription? other) =>
        other is not null && SharesAs(other) && InstanceId == other.InstanceId && ClientId == other.ClientId
        && ClientHost == other.ClientHost && RebalanceTimeout == other.RebalanceTimeout
        && Equals(Classic, other.Classic);

    public override int GetHashCode() => Topics.Count;
}
