using System.Collections.Immutable;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Ending;

/// <summary>Writes markers to the partitions that this broker leads. Thread-safe.</summary>
internal sealed class LocalMarkers(HostedPartitions partitions, IClusterView cluster, TimeProvider time)
{
    // Shorter than the caller's timeout, so that it gets the other partitions' outcomes and retries the rest.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    /// <summary>Returns one outcome per request, in order.</summary>
    public async Task<ImmutableArray<EndOutcome>> WriteAsync(ImmutableArray<MarkerRequest> wishes)
    {
        var outcomes = new EndOutcome[wishes.Length];
        await Waiting.AllAsync(Enumerable.Range(0, wishes.Length).Select(
            async i => outcomes[i] = await WriteAsync(wishes[i])));
        return [.. outcomes];
    }

    private async Task<EndOutcome> WriteAsync(MarkerRequest wish)
    {
        if (partitions.Find(wish.Partition) is not { } partition)
            return EndOutcome.NotLeader;

        // No producer has written to a topic that is still being restored, so its transactions need no marker there.
        if (partition.IsRestoring)
        {
            return await cluster.BarrierAsync(Patience, CancellationToken.None)
                && cluster.Image.TopicRestores.ContainsKey(wish.Partition.Topic)
                ? EndOutcome.Ended
                : EndOutcome.NotLeader;
        }

        Task<EndOutcome> end = partition.EndTransactionAsync(wish.ToEnd());
        return await end.WithinAsync(Patience, time, CancellationToken.None) ? await end : EndOutcome.Unknown;
    }
}
