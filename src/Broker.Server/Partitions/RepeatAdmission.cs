using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Partitions;

/// <summary>
/// Lets repeated messages pass the length limit of a deduplicating queue. A publisher whose repeat is refused cannot
/// know that its message is stored, and would go on until the window has passed. Batches keep their order. Thread-safe.
/// </summary>
internal sealed class RepeatAdmission(Partition partition, IRepeatFinder finder, ProduceProposalPool proposals)
{
    private readonly Turns _line = new(1);
    private int _uncommitted;

    public async ValueTask<ProduceOutcome> BeginAsync(ProduceBatch batch, RecordBatchHeader header, AppendOptions terms)
    {
        ValueTask<ProduceOutcome> outcome;
        batch.Buffer.Retain();
        await _line.EnterAsync(CancellationToken.None);
        int records = Interlocked.Add(ref _uncommitted, header.RecordCount);
        try
        {
            try
            {
                bool isRepeat = partition.ExceedsLength(partition.HighWatermark, records)
                    && await finder.HasOnlyRepeatsAsync(batch.Buffer.Memory.Slice(batch.Start, batch.Length));
                outcome = proposals.Rent().Begin(partition, batch, header, terms with { IsRepeat = isRepeat });
            }
            finally
            {
                _line.Leave();
                batch.Buffer.Release();
            }

            return await outcome;
        }
        finally
        {
            Interlocked.Add(ref _uncommitted, -header.RecordCount);
        }
    }
}
