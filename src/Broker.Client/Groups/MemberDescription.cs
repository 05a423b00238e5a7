using Broker.Model;

namespace Broker.Client.Groups;

/// <summary>A member of a group.</summary>
/// <param name="Id">The member id. It changes when the consumer joins as a new member.</param>
/// <param name="InstanceId">The <c>group.instance.id</c> of a static member (KIP-345); otherwise null.</param>
/// <param name="ClientId">The member's <c>client.id</c>.</param>
/// <param name="Host">The member's IP address, with a leading slash.</param>
/// <param name="Assigned">
/// The assigned partitions; empty during a rebalance. Null if the assignment has an unknown format, as in a group that
/// is not a consumer group.
/// </param>
public sealed record MemberDescription(
    string Id, string? InstanceId, string ClientId, string Host, IReadOnlyList<TopicPartition>? Assigned);
