namespace Broker.Server.Groups.Consumer.Log;

/// <param name="Target">The member's target assignment; null in a tombstone.</param>
internal sealed record TargetRecord(string Group, string Member, PartitionSet? Target) : MemberRecord(Group, Member)
{
    protected override ConsumerMember ApplyTo(ConsumerMember member) =>
        member with { Target = Target ?? PartitionSet.Empty };
}
