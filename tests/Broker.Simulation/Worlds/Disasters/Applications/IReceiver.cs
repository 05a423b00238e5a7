using Broker.Model;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>An application that must get every record of a partition.</summary>
internal interface IReceiver
{
    TopicPartition Partition { get; }

    /// <summary>The keys of the records that it has got.</summary>
    HashSet<string> Received { get; }
}
