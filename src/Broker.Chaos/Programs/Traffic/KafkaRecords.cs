using System.Text;
using Broker.Chaos.Programs.Traces;
using Broker.Protocol;
using Broker.Protocol.Records;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>Reads the record batches of a Kafka message.</summary>
internal static class KafkaRecords
{
    /// <summary>The offset of each record, and the id that <paramref name="findId"/> returns for it.</summary>
    public static List<(long Offset, long? Id)> Read(RecordBytes batches, Func<DeliveredRecord, long?> findId)
    {
        List<(long, long?)> found = [];
        using RecordBatchReader reader = new();
        try
        {
            for (var rest = batches.Memory; !rest.IsEmpty; rest = rest[(int)reader.Header.SizeInBytes..])
            {
                reader.Open(rest);
                while (!reader.Header.Attributes.IsControl && reader.TryRead(out RecordView record))
                    found.Add((reader.Header.BaseOffset.Value + record.OffsetDelta, findId(Copy(record))));
            }
        }
        catch (ProtocolException)
        {
            // A fetch may end within a batch, and the broker refuses a malformed write.
        }

        return found;
    }

    private static DeliveredRecord Copy(RecordView record)
    {
        Dictionary<string, string> headers = [];
        foreach (RecordHeaderView header in record.Headers)
            headers[Encoding.UTF8.GetString(header.Key)] = Encoding.UTF8.GetString(header.Value);
        return new(record.Key.ToArray(), record.Value.ToArray(), headers.GetValueOrDefault);
    }
}
