namespace Broker.Server.Groups.Consumer.Log;

/// <param name="Subscription">Null in a tombstone.</param>
internal sealed record SubscriptionRecord(string Group, string Member, Subscription? Subscription)
    : MemberRecord(Group, Member)
{
    protected override ConsumerMember ApplyTo(ConsumerMember member) =>
        member with { Subscription = Subscription ?? Consumer.Subscription.None };
}
