using Broker.Server.Groups.Log;

namespace Broker.Server.Groups.Consumer.Log;

/// <summary>A record that sets or deletes one part of a consumer protocol group.</summary>
internal abstract record ConsumerGroupRecord(string Group) : GroupRecord(Group)
{
    public abstract ConsumerGroup ApplyTo(ConsumerGroup group);
}
