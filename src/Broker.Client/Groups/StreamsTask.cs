using System.Globalization;

namespace Broker.Client.Groups;

/// <summary>A task of a Kafka Streams application: one partition of each input topic of a subtopology.</summary>
internal readonly record struct StreamsTask(string Subtopology, int Partition)
{
    /// <summary>The task id as Kafka Streams logs it, such as <c>0_3</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Subtopology}_{Partition}");
}
