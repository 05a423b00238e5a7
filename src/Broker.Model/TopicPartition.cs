using System.Globalization;

namespace Broker.Model;

/// <summary>A topic name and a partition number, from 0.</summary>
public readonly record struct TopicPartition(string Topic, int Partition)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Topic}-{Partition}");
}
