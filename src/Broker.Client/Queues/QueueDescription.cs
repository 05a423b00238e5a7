using Broker.Client.Groups;
using Broker.Model;

namespace Broker.Client.Queues;

/// <summary>A share group's members, and its progress by topic and partition.</summary>
/// <param name="State"><c>Stable</c> or <c>Empty</c>.</param>
public sealed record QueueDescription(
    string Id,
    string State,
    BrokerId Coordinator,
    IReadOnlyList<MemberDescription> Members,
    IReadOnlyList<QueueProgress> Partitions);
