using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Elections;

/// <summary>Transfers the leadership of partitions that this broker leads, on request.</summary>
/// <param name="find">Returns this broker's replica, or null if it has none.</param>
internal sealed class LocalTransfers(Func<PartitionId, Replica?> find)
{
    // A partition accepts no writes during a transfer, so the number of concurrent transfers is limited.
    private const int AtOnce = 64;

    public async Task<ImmutableArray<ElectionOutcome>> GiveAsync(
        ImmutableArray<Handover> wishes, CancellationToken cancellation)
    {
        var outcomes = new ElectionOutcome[wishes.Length];
        foreach (int[] some in Enumerable.Range(0, wishes.Length).Chunk(AtOnce))
            await Waiting.AllAsync(some.Select(async i => outcomes[i] = await GiveAsync(wishes[i], cancellation)));
        return [.. outcomes];
    }

    private async Task<ElectionOutcome> GiveAsync(Handover wish, CancellationToken cancellation)
    {
        if (find(wish.Partition) is not { Status.IsLeader: true } replica)
            return ElectionOutcome.NotLeader;

        return await replica.TransferLeadershipAsync(wish.To, cancellation)
            ? ElectionOutcome.Elected
            : ElectionOutcome.PreferredNotAvailable;
    }
}
