namespace Broker.Server.Groups.Consumer.Log;

/// <param name="Epoch">The group epoch of the target assignment; 0 in a tombstone.</param>
internal sealed record TargetEpochRecord(string Group, int Epoch) : ConsumerGroupRecord(Group)
{
    public override ConsumerGroup ApplyTo(ConsumerGroup group) => group with { TargetEpoch = Epoch };
}
