using System.Text;
using Broker.Protocol.Records;

namespace Broker.Server.Routing.Transient;

/// <summary>A message in a transient queue, whose lock guards it.</summary>
/// <param name="Batch">A record batch with only this message.</param>
internal sealed record TransientMessage(byte[] Batch, int BodyBytes, long Priority, long? TtlMs)
{
    /// <summary>Its approximate memory, including the tables that hold it.</summary>
    public int Size => Batch.Length + 192;

    public long Sequence { get; set; }

    public long ExpiresAt { get; set; }

    /// <summary>The deliveries that were not acknowledged.</summary>
    public int Failures { get; set; }

    public static TransientMessage Read(RecordBatchReader reader, ReadOnlyMemory<byte> batch)
    {
        reader.Open(batch);
        reader.TryRead(out RecordView record);
        (long priority, long? ttl) = (0, null);
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.Key, QueueHeaders.Priority) && long.TryParse(header.Value, out long number))
                priority = number;
            else if (Ascii.Equals(header.Key, QueueHeaders.TimeToLive) && long.TryParse(header.Value, out number))
                ttl = Math.Clamp(number, 0, long.MaxValue / 4);
        }

        return new(batch.ToArray(), record.Value.Length, priority, ttl);
    }
}
