using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Transactions;

/// <summary>A request to add partitions that waits for the previous transaction.</summary>
internal sealed record WaitingAdd(ProducerId Producer, short Epoch, IReadOnlyCollection<TopicPartition> Partitions)
{
    /// <summary>Set if the record that completes the previous transaction also adds these partitions.</summary>
    public Task<ErrorCode>? Written { get; set; }
}
