using Broker.Model;

namespace Broker.Client.Groups;

/// <summary>
/// A group's members and progress. Members, committed offsets and end offsets come from separate requests, so they are
/// not a consistent snapshot.
/// </summary>
/// <param name="State">
/// <c>Stable</c>, <c>PreparingRebalance</c>, <c>CompletingRebalance</c> or <c>Empty</c>; in the consumer protocol
/// (KIP-848) also <c>Assigning</c> or <c>Reconciling</c>, and in a streams group <c>NotReady</c>.
/// </param>
/// <param name="ProtocolType"><c>consumer</c> for a consumer group; empty for a group that only stores offsets.</param>
/// <param name="Protocol">The partition assignor while the group is stable; otherwise empty.</param>
/// <param name="Coordinator">The group's coordinator.</param>
/// <param name="Members">The members, sorted by client id and member id.</param>
/// <param name="Progress">
/// Each partition that has a committed offset or an owner, sorted by topic and partition.
/// </param>
public sealed record GroupDescription(
    string Id,
    string State,
    string ProtocolType,
    string Protocol,
    BrokerId Coordinator,
    IReadOnlyList<MemberDescription> Members,
    IReadOnlyList<GroupProgress> Progress)
{
    /// <summary>The topology and tasks of a group whose protocol type is <c>streams</c>; otherwise null.</summary>
    internal StreamsGroupDescription? Streams { get; init; }
}
