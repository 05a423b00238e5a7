using Broker.Metadata;
using Broker.Model;
using Broker.Server.Partitions.Producers;

namespace Broker.Server.Partitions.Transactions;

/// <summary>
/// Reports the open transactions of a partition's producers whose ids a recovery has retired. Each new leader does so,
/// and therefore nothing is stored. The methods run on the group's loop.
/// </summary>
internal sealed class RetiredProducers(Partition partition, PartitionResources resources)
{
    public void Report(Term term)
    {
        ClusterImage image = resources.Image();
        if (!image.HasRetiredProducerIds)
            return;
        foreach (ProducerId producer in Open().Where(each => ProducerIdEra.IsRetired(image, each)).Order())
            Report(producer, term);
    }

    /// <summary>Whether a coordinator's marker must wait, because it may be of a later transaction.</summary>
    public bool DelaysMarker(ProducerId producer, Term term)
    {
        if (!ProducerIdEra.IsRetired(resources.Image(), producer))
            return false;

        // Until then, the acknowledgements in uncommitted entries are unknown.
        if (partition.LedTerm != term)
            return true;
        if (!Open().Contains(producer))
            return false;

        // The resolver ignores a repeated report.
        Report(producer, term);
        return true;
    }

    private IEnumerable<ProducerId> Open() =>
        partition.Producers.InTransaction().Union(partition.HoldingProducers?.Invoke() ?? []);

    private void Report(ProducerId producer, Term term)
    {
        ProducerTable table = partition.Producers;
        (short? epoch, int coordinator) = (table.EpochOf(producer), table.CoordinatorEpochOf(producer));
        long after = table.EndedNumberOf(producer);
        var transaction = new RetiredTransaction(
            partition.Topic, partition.Id.Index, producer.Value, table.IsInTransaction(producer) ? epoch : null, after,
            IsNext: after >= 0 || (coordinator < 0 && producer > table.Forgotten))
        {
            HasUnnumberedMarker = after < 0 && coordinator >= 0,
            FirstOffset = table.OpenSinceOf(producer)?.Value,
        };

        // The marker repeats the log's epochs, which may be ahead of the coordinator's.
        var abort = new TransactionEnd(producer, epoch ?? 0, false, long.MaxValue, Math.Max(coordinator, 0), term);
        resources.Resolve?.Invoke(partition, transaction, abort with { IsResolved = true });
    }
}
