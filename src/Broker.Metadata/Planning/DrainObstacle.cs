using Broker.Model;

namespace Broker.Metadata;

/// <param name="Cause">With its remedy. It continues a sentence whose subject is the partition.</param>
internal sealed record DrainObstacle(TopicPartition Partition, string Cause)
{
    public string Describe(bool withName) =>
        withName ? $"{Partition.Topic}/{Partition.Partition} {Cause}" : $"a partition {Cause}";
}
