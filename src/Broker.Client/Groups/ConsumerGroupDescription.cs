namespace Broker.Client.Groups;

/// <summary>The rebalance state of a group that uses the consumer protocol (KIP-848).</summary>
internal sealed record ConsumerGroupDescription(
    string Id,
    string State,
    int Epoch,
    int AssignmentEpoch,
    string Assignor,
    IReadOnlyList<ConsumerGroupMember> Members);
