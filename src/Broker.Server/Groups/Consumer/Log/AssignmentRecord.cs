namespace Broker.Server.Groups.Consumer.Log;

/// <param name="Current">The member's current assignment; null in a tombstone.</param>
internal sealed record AssignmentRecord(string Group, string Member, CurrentAssignment? Current)
    : MemberRecord(Group, Member)
{
    protected override ConsumerMember ApplyTo(ConsumerMember member) =>
        member with { Current = Current ?? CurrentAssignment.Nothing };
}
