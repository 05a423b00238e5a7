using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>A protocol other than Kafka's, which addresses a queue by its name and knows no share groups.</summary>
internal interface IQueueLinks
{
    /// <summary>Whether a sender can choose a partition. Otherwise the queue has only one.</summary>
    bool ChoosesPartitions => true;

    IQueueReceiver CreateReceiver(string queue);
}

/// <summary>Receives jobs one at a time. Disposal releases those that it holds.</summary>
internal interface IQueueReceiver : IAsyncDisposable
{
    /// <summary>Whether it must be replaced.</summary>
    bool IsSpent { get; }

    bool CanRenew { get; }

    /// <exception cref="InDoubtException">The receive failed.</exception>
    Task<HeldJob?> ReceiveAsync(TimeSpan timeout);
}

internal sealed record HeldJob(TopicPartition Partition, long Value, Func<AckType, Task<AckResult>> AcknowledgeAsync)
{
    /// <summary>Only the SDK's receiver has one, which a transaction can acknowledge.</summary>
    public IRecordLock? Lock { get; init; }
}
