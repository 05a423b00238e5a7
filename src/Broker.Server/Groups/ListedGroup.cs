namespace Broker.Server.Groups;

/// <param name="ProtocolType">Empty if the group never had members.</param>
/// <param name="State">Kafka's name for the state.</param>
/// <param name="Type">The group type: <c>classic</c>, <c>consumer</c>, <c>share</c> or <c>streams</c>.</param>
internal sealed record ListedGroup(string Id, string ProtocolType, string State, string Type);
