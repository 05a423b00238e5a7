using Broker.Model;

namespace Broker.Client.Groups;

/// <summary>A group's id, state and type.</summary>
/// <param name="State">
/// <c>Stable</c>, <c>PreparingRebalance</c>, <c>CompletingRebalance</c>, <c>Empty</c> or <c>Dead</c>; in the consumer
/// protocol (KIP-848) also <c>Assigning</c> or <c>Reconciling</c>, and in a streams group <c>NotReady</c>.
/// </param>
/// <param name="ProtocolType">
/// <c>consumer</c> for a consumer group, <c>share</c> for a share group, or empty for a group that only stores offsets.
/// </param>
/// <param name="Type">
/// The group type, such as <c>classic</c> or <c>consumer</c> (KIP-848); empty if the broker does not report it.
/// </param>
/// <param name="Coordinator">The broker that listed the group.</param>
public sealed record GroupListing(string Id, string State, string ProtocolType, string Type, BrokerId Coordinator);
