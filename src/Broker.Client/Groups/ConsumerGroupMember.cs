using Broker.Model;

namespace Broker.Client.Groups;

/// <summary>A member with its subscription, and the assignment that it is converging to.</summary>
internal sealed record ConsumerGroupMember(
    MemberDescription Member,
    int Epoch,
    string? Rack,
    IReadOnlyList<string> Topics,
    string? Pattern,
    IReadOnlyList<TopicPartition> TargetAssignment);
