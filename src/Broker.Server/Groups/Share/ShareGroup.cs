using System.Collections.Immutable;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Share;

/// <summary>The membership of a share group (KIP-932). Its delivery state is in the partitions. Immutable.</summary>
internal sealed record ShareGroup(string Id)
{
    /// <summary>Both the group type and the protocol type in ListGroups.</summary>
    public const string Type = "share";

    public static readonly ImmutableSortedSet<string> NoTopics =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Starts at 1, and rises whenever the members, subscriptions or assignments change.</summary>
    public int Epoch { get; init; }

    /// <summary>The topics in which the group may have delivery state, whether or not it still subscribes.</summary>
    public ImmutableSortedSet<string> Topics { get; init; } = NoTopics;

    /// <summary>Each topic as the group first used it. Lacks those that it used before feature level 9.</summary>
    public ImmutableSortedDictionary<string, TopicShape> InitialTopics { get; init; } = ConsumerGroup.NoTopics;

    public ImmutableSortedDictionary<string, ShareMember> Members { get; init; } =
        ImmutableSortedDictionary.Create<string, ShareMember>(StringComparer.Ordinal);

    /// <summary>Has the same keys as <see cref="Members"/>.</summary>
    public ImmutableSortedDictionary<string, ShareAssignment> Assignments { get; init; } =
        ImmutableSortedDictionary.Create<string, ShareAssignment>(StringComparer.Ordinal);

    // While a compacted log is replayed, members can precede the epoch.
    public bool Exists => Epoch > 0 || !Members.IsEmpty || !Assignments.IsEmpty;

    public string State => Members.IsEmpty ? "Empty" : "Stable";

    /// <summary>Adds to <see cref="Topics"/>, and creates the group if it does not exist.</summary>
    public ShareGroup Using(IEnumerable<string> topics) =>
        this with { Epoch = Math.Max(Epoch, 1), Topics = Topics.Union(topics) };
}

internal sealed record ShareMember(
    string ClientId, string ClientHost, string? RackId, ImmutableSortedSet<string> Topics);

/// <param name="Epoch">The group epoch at the member's last heartbeat.</param>
/// <param name="PreviousEpoch">Still accepted, because the response with the new epoch may have been lost.</param>
/// <param name="Partitions">As of the group's epoch. Partitions are shared, so nothing is revoked first.</param>
internal sealed record ShareAssignment(int Epoch, int PreviousEpoch, PartitionSet Partitions);
