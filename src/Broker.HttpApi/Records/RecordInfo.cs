using System.Text;
using Broker.Client.Consuming;
using Broker.Protocol.Records;

namespace Broker.HttpApi.Records;

/// <summary>A record in a response.</summary>
internal record RecordInfo(int Partition, long Offset, long Timestamp)
{
    private const int ObjectBytes = 96;

    public required Payload Key { get; init; }

    public string? KeyEncoding => Key.EncodingName;

    public required Payload Value { get; init; }

    public string? ValueEncoding => Value.EncodingName;

    public required IReadOnlyList<HeaderInfo> Headers { get; init; }

    /// <summary>Reserves memory for a copy of the record and its JSON, and returns its approximate size.</summary>
    public static long Reserve(ApiCall call, in RecordView view)
    {
        long size = ((view.HeaderCount + 1L) * ObjectBytes) + view.HeaderBytes.Length;
        size += view.Key.Length + view.Value.Length;
        call.Reserve(3 * size);
        return size;
    }

    /// <summary>The JSON encoding applies to values only.</summary>
    public static RecordInfo Of(int partition, in FetchedRecord record, PayloadEncoding encoding)
    {
        PayloadEncoding plain = encoding == PayloadEncoding.Json ? PayloadEncoding.Text : encoding;
        List<HeaderInfo> headers = [];
        foreach (RecordHeaderView header in record.View.Headers)
        {
            headers.Add(
                new(Encoding.UTF8.GetString(header.Key), header.HasValue ? Payload.Of(header.Value, plain) : default));
        }

        return new RecordInfo(partition, record.Offset.Value, record.Timestamp)
        {
            Key = record.View.HasKey ? Payload.Of(record.View.Key, plain) : default,
            Value = record.View.HasValue ? Payload.Of(record.View.Value, encoding) : default,
            Headers = headers,
        };
    }
}

internal sealed record HeaderInfo(string Key, Payload Value)
{
    public string? Encoding => Value.EncodingName;
}
