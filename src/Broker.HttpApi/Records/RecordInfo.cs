using System.ComponentModel;
using System.Text;
using System.Text.Json.Serialization;
using Broker.Protocol.Records;
using Broker.Schemas.Records;
using Broker.Server.Routing;

namespace Broker.HttpApi.Records;

/// <summary>A record in a response.</summary>
internal record RecordInfo(int Partition, long Offset, long Timestamp)
{
    private const string IdHelp = "The schema that decoded it.";
    private const string MessageHelp = "The Protobuf message.";
    private const string OriginalHelp = "The stored bytes, if requested or if encoding the JSON would give others.";
    private const string ErrorHelp = "Why the schema encoding fell back to text or base64.";

    public required Payload Key { get; init; }

    public string? KeyEncoding => Key.EncodingName;

    public required Payload Value { get; init; }

    public string? ValueEncoding => Value.EncodingName;

    public required IReadOnlyList<HeaderInfo> Headers { get; init; }

    [Description(IdHelp)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? KeySchemaId => DecodedKey?.SchemaId;

    [Description(MessageHelp)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyMessage => DecodedKey?.Message;

    [Description(OriginalHelp)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? KeyOriginal => DecodedKey?.Original;

    [Description(ErrorHelp)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyError => DecodedKey?.Error;

    [Description(IdHelp)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ValueSchemaId => DecodedValue?.SchemaId;

    [Description(MessageHelp)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ValueMessage => DecodedValue?.Message;

    [Description(OriginalHelp)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? ValueOriginal => DecodedValue?.Original;

    [Description(ErrorHelp)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ValueError => DecodedValue?.Error;

    private DecodedPayload? DecodedKey { get; init; }

    private DecodedPayload? DecodedValue { get; init; }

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

    public RecordInfo With(DecodedPayload? key, DecodedPayload? value) => this with
    {
        Key = key?.Json is { } keyJson ? new(keyJson, PayloadEncoding.Schema) : Key,
        Value = value?.Json is { } valueJson ? new(valueJson, PayloadEncoding.Schema) : Value,
        DecodedKey = key,
        DecodedValue = value,
    };
}

internal sealed record HeaderInfo(string Key, Payload Value)
{
    public string? Encoding => Value.EncodingName;
}
