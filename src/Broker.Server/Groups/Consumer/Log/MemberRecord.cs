namespace Broker.Server.Groups.Consumer.Log;

// After compaction, a member's records can be replayed in any order. So the member exists as long as any of its records
// does.

/// <summary>A record of one member.</summary>
internal abstract record MemberRecord(string Group, string Member) : ConsumerGroupRecord(Group)
{
    public override ConsumerGroup ApplyTo(ConsumerGroup group)
    {
        ConsumerMember changed = ApplyTo(group.Members.GetValueOrDefault(Member) ?? new ConsumerMember(Member));
        return changed.Equals(new ConsumerMember(Member)) ? group.Without(Member) : group.With(changed);
    }

    protected abstract ConsumerMember ApplyTo(ConsumerMember member);
}
