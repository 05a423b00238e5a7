using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Configuration;

namespace Broker.Server.Partitions.Reading;

/// <summary>Reads the max timestamp of a stored batch, which an older broker may not have validated.</summary>
internal sealed class BatchTimestamps(ResourceLimits limits)
{
    public BatchRules Rules => new(int.MaxValue) { MaxBufferBytes = limits.DecompressionBytes };

    /// <summary>Scans the records if the header's value is implausible. Returns -1 if there is no timestamp.</summary>
    public long MaxOf(ReadOnlyMemory<byte> batch)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        if (header.RecordCount == 0)
            return -1;
        if (header.Attributes.IsLogAppendTime || header.Attributes.HasDeleteHorizon
            || (header.MaxTimestamp > 0 && header.MaxTimestamp >= header.BaseTimestamp))
        {
            return header.MaxTimestamp;
        }

        try
        {
            long max = -1;
            using var records = new RecordScanner(batch, Rules);
            while (records.MoveNext())
                max = Math.Max(max, header.BaseTimestamp + records.TimestampDelta);
            return max;
        }
        catch (ProtocolException)
        {
            return -1;
        }
    }
}
