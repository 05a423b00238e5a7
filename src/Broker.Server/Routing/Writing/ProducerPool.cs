using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Timing;

namespace Broker.Server.Routing.Writing;

/// <summary>
/// Lends idempotent producers to sessions while they have writes in flight. A partition therefore stores state for as
/// many producers as wrote to it at once, however many sessions there are.
/// </summary>
internal sealed class ProducerPool(TransactionService producerIds, CallContext self, Deadlines deadlines)
    : IProducerSource
{
    private static readonly TimeSpan MaxIdle = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();

    // Most recently used last.
    private readonly Dictionary<PartitionId, List<(ProducerStream Stream, long Since)>> _idle = [];

    public TransactionClaim? Transaction => null;

    public async ValueTask<ProducerStream?> RentAsync(PartitionId partition)
    {
        lock (_gate)
        {
            if (_idle.GetValueOrDefault(partition) is [.., var last] idle)
            {
                idle.RemoveAt(idle.Count - 1);
                return last.Stream;
            }
        }

        (ErrorCode error, ProducerId producer, short epoch) = await producerIds.InitIdempotentAsync(self);
        return error == ErrorCode.None ? new ProducerStream(producer, epoch) : null;
    }

    public void Return(PartitionId partition, ProducerStream stream)
    {
        lock (_gate)
        {
            if (!_idle.TryGetValue(partition, out var idle))
                _idle[partition] = idle = [];
            idle.Add((stream, deadlines.Now));
        }
    }

    /// <summary>Drops unused producers, and those of deleted topics.</summary>
    public void Expire(ClusterImage image)
    {
        lock (_gate)
        {
            foreach ((PartitionId partition, var idle) in _idle)
            {
                idle.RemoveAll(each => deadlines.Since(each.Since) > MaxIdle);
                if (idle.Count == 0 || image.DeletedTopics.ContainsKey(partition.Topic))
                    _idle.Remove(partition);
            }
        }
    }
}
