namespace Broker.Server.Groups.Consumer.Log;

/// <param name="Epoch">The group epoch; 0 in a tombstone.</param>
/// <param name="Since">When the epoch began, in Unix milliseconds; -1 if unknown.</param>
internal sealed record EpochRecord(string Group, int Epoch, long Since) : ConsumerGroupRecord(Group)
{
    public override ConsumerGroup ApplyTo(ConsumerGroup group) => group with { Epoch = Epoch, Since = Since };
}
