using Broker.Protocol.Records;
using Broker.Server.Partitions;
using Broker.Server.Queues.State;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>
/// Finishes the transaction markers and aborted records before a share-partition's next job. A fetch that is full
/// stops before them, and they would count as jobs until another one passes them. Thread-safe.
/// </summary>
internal sealed class MarkerSkipper(SharePartition share)
{
    private const int ReadBytes = 256 << 10;
    private const int MaxReads = 64;

    // Saves reading a waiting job at every call.
    private long _knownJob = -1;

    public async Task SkipAsync()
    {
        // A stale config may have another isolation level.
        for (int reads = 0; reads < MaxReads && !share.MayHaveStaleConfig && FindNext() is { } first; reads++)
        {
            using var read = new LogSlices();
            FetchOutcome outcome =
                await share.Reader.ReadAsync(first, reads == 0 ? 1 : ReadBytes, read, share.Config.ReadCommitted);
            if (outcome is not { Fault: PartitionFault.None, Download: null, Message: null } || read.Bytes == 0)
                return;

            long end = StoredBatches.In(read).Select(static batch => RecordBatchHeader.Read(batch.Span))
                .Where(header => StoredBatches.IsDeliverable(header, outcome.Aborted))
                .Select(static header => header.BaseOffset.Value).FirstOrDefault(read.NextOffset.Value);
            if (end <= first)
            {
                Volatile.Write(ref _knownJob, first);
                return;
            }

            share.Update(machine => machine.Skip(first, end));
        }
    }

    private long? FindNext()
    {
        using (share.Enter(out DeliveryMachine? machine))
        {
            return machine is not null && machine.TryFindReady(0, share.Limit, out OffsetRun<bool> ready)
                && ready.First != Volatile.Read(ref _knownJob)
                && ready.First >= share.Store.LocalStart
                ? ready.First
                : null;
        }
    }
}
