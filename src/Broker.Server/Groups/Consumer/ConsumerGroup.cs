using System.Collections.Immutable;
using Broker.Server.Groups.Streams;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// The stored state of a consumer protocol group (KIP-848). Immutable: <see cref="Round"/> computes the next state, and
/// <see cref="Log.Changes"/> turns the difference into records. A streams group (KIP-1071) is one that has a
/// topology, and whose assignments consist of <see cref="TaskIds"/>.
/// </summary>
internal sealed record ConsumerGroup(string Id)
{
    public static readonly ImmutableSortedDictionary<string, TopicShape> NoTopics =
        ImmutableSortedDictionary.Create<string, TopicShape>(StringComparer.Ordinal);

    private static readonly ImmutableSortedDictionary<string, ConsumerMember> NoMembers =
        ImmutableSortedDictionary.Create<string, ConsumerMember>(StringComparer.Ordinal);

    /// <summary>
    /// The group epoch, incremented by every change that can affect the assignment. 0: no such group.
    /// </summary>
    public int Epoch { get; init; }

    /// <summary>When the group epoch began, in Unix milliseconds; -1 if the record has no timestamp.</summary>
    public long Since { get; init; } = -1;

    /// <summary>The group epoch for which the target assignment was computed.</summary>
    public int TargetEpoch { get; init; }

    /// <summary>The subscribed topics by name, as they were when the target assignment was computed.</summary>
    public ImmutableSortedDictionary<string, TopicShape> Topics { get; init; } = NoTopics;

    /// <summary>Keyed by member id.</summary>
    public ImmutableSortedDictionary<string, ConsumerMember> Members { get; init; } = NoMembers;

    /// <summary>Null unless this is a streams group.</summary>
    public Topology? Topology { get; init; }

    public StreamsState Streams { get; init; }

    /// <summary>The tasks of a streams group that has members.</summary>
    public TopologyLayout? Layout => Topology?.LayoutFor(Topics);

    /// <summary>The group has no state to store.</summary>
    public bool IsBlank =>
        Epoch == 0 && TargetEpoch == 0 && Topics.IsEmpty && Members.IsEmpty && Topology is null && Streams == default;

    public ConsumerGroupState State =>
        Members.IsEmpty ? ConsumerGroupState.Empty
        : Layout?.Problem is not null ? ConsumerGroupState.NotReady
        : Epoch > TargetEpoch ? ConsumerGroupState.Assigning
        : Members.Values.All(member => member.IsSettledIn(TargetEpoch)) ? ConsumerGroupState.Stable
        : ConsumerGroupState.Reconciling;

    public bool Reads(string topic) => Topology?.ReadersOf(topic).Any() ?? Topics.ContainsKey(topic);

    public ConsumerMember? FindInstance(string instance) =>
        Members.Values.FirstOrDefault(member => member.Subscription.InstanceId == instance);

    public ConsumerGroup With(ConsumerMember member) => this with { Members = Members.SetItem(member.Id, member) };

    public ConsumerGroup Without(string member) => this with { Members = Members.Remove(member) };
}
