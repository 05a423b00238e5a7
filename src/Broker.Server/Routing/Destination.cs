using Broker.Metadata;
using Broker.Model;
using Broker.Server.Security;

namespace Broker.Server.Routing;

/// <summary>A resolved topic or queue. Once it is deleted, calls fail with UNKNOWN_TOPIC_OR_PARTITION.</summary>
/// <param name="Partitions">
/// The count when it was resolved. Writes and receives also use partitions added later.
/// </param>
/// <param name="IsQueue">Whether the share group of the same name owns it.</param>
internal sealed record Destination(string Name, TopicId Id, int Partitions, bool IsQueue)
{
    public const string TemporaryPrefix = TemporaryNames.Prefix;

    /// <summary>The broker that has a transient queue in its memory; null for a topic.</summary>
    public BrokerId? Owner { get; init; }

    /// <summary>The queue of a delayed exchange.</summary>
    public bool HoldsDelays { get; init; }

    /// <summary>An ordinary topic from which the share group of the same name receives, as from a queue.</summary>
    public bool IsDeadLetterTopic => !IsQueue && DeadLetterTopics.IsDefaultName(Name);
}
