using System.Text;
using Broker.Protocol.Records;
using Broker.Server.Routing;

namespace Broker.HttpApi.Records;

/// <summary>A record in a response.</summary>
internal record RecordInfo(int Partition, long Offset, long Timestamp)
{
    public required Payload Key { get; init; }

    public string? KeyEncoding => Key.EncodingName;

    public required Payload Value { get; init; }

    public string? ValueEncoding => Value.EncodingName;

    public required IReadOnlyList<HeaderInfo> Headers { get; init; }

    /// <summary>The JSON encoding applies to values only.</summary>
    public static RecordInfo Of(IncomingRecord record, PayloadEncoding encoding)
    {
        PayloadEncoding plain = encoding == PayloadEncoding.Json ? PayloadEncoding.Text : encoding;
        List<HeaderInfo> headers = [];
        foreach (RecordHeaderView header in record.Headers)
        {
            headers.Add(
                new(Encoding.UTF8.GetString(header.Key), header.HasValue ? Payload.Of(header.Value, plain) : default));
        }

        return new RecordInfo(record.Partition, record.Offset, record.Timestamp)
        {
            Key = record.Key is { } key ? Payload.Of(key.Span, plain) : default,
            Value = record.Value is { } value ? Payload.Of(value.Span, encoding) : default,
            Headers = headers,
        };
    }
}

internal sealed record HeaderInfo(string Key, Payload Value)
{
    public string? Encoding => Value.EncodingName;
}
