using Broker.Model;
using Broker.Simulation.Clients;
using Broker.Simulation.Invariants.Clients;

namespace Broker.Simulation.Invariants;

/// <summary>
/// A replica evicts a record only after some replica has committed a manifest that lists it, and every acknowledged
/// batch that was evicted is in the bucket. The bucket is searched for its bytes, so no manifest is trusted for that.
/// </summary>
/// <param name="ledgerOf">Returns null if the partition's clients keep their own records.</param>
internal sealed class EvictedIsUploaded(
    Findings findings, Func<byte[], bool> isInBucket, Func<PartitionId, PartitionLedger?> ledgerOf)
{
    private readonly Dictionary<PartitionId, Progress> _partitions = [];

    /// <summary>The evicted offsets of all partitions.</summary>
    public long Evicted => _partitions.Values.Sum(progress => progress.Evicted.Value);

    /// <param name="uploaded">The end of the replica's committed manifest.</param>
    public void Observe(PartitionId id, Offset logStart, Offset localStart, Offset uploaded)
    {
        if (!_partitions.TryGetValue(id, out Progress? known))
            _partitions.Add(id, known = new Progress());
        (known.Uploaded, known.Start) = (Offset.Max(known.Uploaded, uploaded), Offset.Max(known.Start, logStart));
        Offset from = Offset.Max(known.Start, known.Evicted);
        if (localStart <= from)
            return;

        known.Evicted = localStart;
        if (localStart > known.Uploaded)
            findings.Add($"EvictedIsUploaded: {id} is evicted below {localStart}, and uploaded below {known.Uploaded}");
        foreach (ClientBatch batch in ledgerOf(id) is { Topic.IsGoing: false } ledger ? ledger.Acknowledged : [])
        {
            if (batch.AcknowledgedAt is { } at && at >= from && at < localStart && !isInBucket(batch.Token))
                findings.Add($"EvictedIsUploaded: {batch} at {at} is evicted, and is not in the bucket");
        }
    }

    private sealed class Progress
    {
        public Offset Start { get; set; }

        public Offset Uploaded { get; set; }

        public Offset Evicted { get; set; }
    }
}
