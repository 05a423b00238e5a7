namespace Broker.Protocol.Admin.Restoring;

/// <summary>One topic of a <see cref="TopicRestorePlan"/>.</summary>
/// <param name="Name">The name of the new topic.</param>
/// <param name="Bytes">About the size of one copy, tiered records included.</param>
/// <param name="Groups">The consumer groups whose offsets are restored.</param>
public sealed record RestoredTopic(
    string Name, int Partitions, int ReplicationFactor, long Bytes, IReadOnlyList<string> Groups);
