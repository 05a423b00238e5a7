using System.Buffers.Binary;
using System.Text;
using Broker.Model;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Chaos.Harness.Operators;

/// <summary>A message is its id as JSON, in the registry's wire format, so that any topic may validate it.</summary>
internal static class MessageFormat
{
    private const int PrefixBytes = 5;

    public static byte[] Write(IEnumerable<int> ids, int schema, DateTimeOffset time)
    {
        using RecordBatchBuilder batch = new();
        foreach (int id in ids)
        {
            // The padding fills segments, so that some are tiered.
            byte[] value = [.. new byte[PrefixBytes], .. Encoding.ASCII.GetBytes($"{id,200}")];
            BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(1), schema);
            batch.Append(time.ToUnixTimeMilliseconds(), null, value);
        }

        return batch.Build().ToArray();
    }

    /// <summary>Returns the messages that were not aborted, and the offset after the last batch.</summary>
    public static (List<StoredMessage> Messages, long End) Read(
        TopicPartition at, ReadOnlyMemory<byte> batches, IEnumerable<FetchResponse.AbortedTransaction>? transactions)
    {
        List<FetchResponse.AbortedTransaction> aborted = [.. transactions ?? []];
        (List<StoredMessage> messages, long end) = ([], 0);
        using RecordBatchReader reader = new();
        while (!batches.IsEmpty)
        {
            RecordBatchHeader header = RecordBatchHeader.Read(batches.Span);
            long first = header.BaseOffset.Value;
            if (header.Attributes.IsControl)
            {
                aborted.RemoveAll(Covers);
            }
            else if (!aborted.Exists(Covers))
            {
                reader.Open(batches[..(int)header.SizeInBytes]);
                while (reader.TryRead(out RecordView record))
                    messages.Add(new(IdOf(record.Value, at), at, first + record.OffsetDelta, GroupOf(record)));
            }

            end = header.NextOffset.Value;
            batches = batches[(int)header.SizeInBytes..];

            bool Covers(FetchResponse.AbortedTransaction each) =>
                each.ProducerId == header.ProducerId && each.FirstOffset <= first;
        }

        return (messages, end);
    }

    public static int IdOf(ReadOnlySpan<byte> value, TopicPartition at) =>
        value.Length > PrefixBytes && int.TryParse(value[PrefixBytes..], out int id)
            ? id
            : throw new ViolationException("Corrupt", $"{at} has a value that was never sent");

    private static string? GroupOf(RecordView record)
    {
        string? group = null;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.Key, QueueHeaders.DeadLetterGroup))
                group = Encoding.UTF8.GetString(header.Value);
        }

        return group;
    }
}
