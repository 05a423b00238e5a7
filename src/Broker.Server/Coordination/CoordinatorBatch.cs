using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;

namespace Broker.Server.Coordination;

/// <summary>Encodes a coordinator's records as one record batch, and decodes them.</summary>
internal static class CoordinatorBatch
{
    public delegate TRecord? Decoder<TRecord>(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
        where TRecord : class;

    /// <param name="now">The records' timestamp, in Unix milliseconds.</param>
    public static byte[] Of(IEnumerable<(byte[] Key, byte[]? Value)> records, long now)
    {
        using RecordBatchBuilder batch = With(records, now);
        return batch.Build().ToArray();
    }

    /// <summary>Builds a transactional batch, whose records take effect only when the transaction commits.</summary>
    public static byte[] Of(
        IEnumerable<(byte[] Key, byte[]? Value)> records, long now, ProducerId producer, short epoch)
    {
        using RecordBatchBuilder batch = With(records, now);
        return batch.Build(producer, epoch, isTransactional: true).ToArray();
    }

    /// <summary>Decodes the records of known types. A control batch yields none.</summary>
    /// <param name="unreadable">Called with the reason for each malformed record or batch.</param>
    public static IReadOnlyList<TRecord> Read<TRecord>(
        ReadOnlyMemory<byte> batch, Decoder<TRecord> decode, Action<string> unreadable)
        where TRecord : class
    {
        var records = new List<TRecord>();
        using var reader = new RecordBatchReader();
        try
        {
            reader.Open(batch);
            if (reader.Header.Attributes.IsControl)
                return records;
            while (reader.TryRead(out RecordView view))
                Read(view, decode, records, unreadable);
        }
        catch (ProtocolException malformed)
        {
            unreadable(malformed.Message);
        }

        return records;
    }

    private static RecordBatchBuilder With(IEnumerable<(byte[] Key, byte[]? Value)> records, long now)
    {
        var batch = new RecordBatchBuilder();
        foreach ((byte[] key, byte[]? value) in records)
            batch.Append(now, key, value);
        return batch;
    }

    private static void Read<TRecord>(
        in RecordView view, Decoder<TRecord> decode, List<TRecord> records, Action<string> unreadable)
        where TRecord : class
    {
        try
        {
            ReadOnlyMemory<byte>? value = view.HasValue ? view.Value.ToArray() : default(ReadOnlyMemory<byte>?);
            if (decode(view.Key.ToArray(), value) is { } record)
                records.Add(record);
        }
        catch (ProtocolException malformed)
        {
            unreadable(malformed.Message);
        }
    }
}
