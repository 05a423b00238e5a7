namespace Broker.Server.Groups.Consumer.Log;

/// <param name="Holding">The member's current assignment; null in a tombstone.</param>
internal sealed record HoldingRecord(string Group, string Member, Holding? Holding) : MemberRecord(Group, Member)
{
    protected override ConsumerMember ApplyTo(ConsumerMember member) =>
        member with { Holding = Holding ?? Consumer.Holding.Nothing };
}
