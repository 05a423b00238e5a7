using System.ComponentModel;
using System.Text.Json.Serialization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Server.Routing;

namespace Broker.HttpApi.Records;

internal sealed record NewRecords([property: Description("1 to 10000 records.")] IReadOnlyList<NewRecord> Records);

internal sealed class NewRecord
{
    public const string EncodingHelp = "text, json or base64. Default: text for a string, json for any other value.";

    public JsonSlice Key { get; set; }

    [Description(EncodingHelp)]
    public string? KeyEncoding { get; set; }

    [JsonRequired]
    [Description("Any JSON value. Null is a tombstone.")]
    public JsonSlice Value { get; set; }

    [Description(EncodingHelp)]
    public string? ValueEncoding { get; set; }

    public IReadOnlyList<NewHeader>? Headers { get; set; }

    [Description("Default: by the murmur2 hash of the key, as in Kafka's Java client.")]
    public int? Partition { get; set; }

    [Description("Unix milliseconds. Default: now.")]
    public long? Timestamp { get; set; }

    /// <summary>The result refers to <paramref name="body"/>.</summary>
    public OutgoingRecord Decode(ReadOnlyMemory<byte> body) => new(
        Key.Decode(body, "key", KeyEncoding), Value.Decode(body, "value", ValueEncoding))
    {
        Partition = Partition,
        Headers = Headers?.Select(header => header?.Decode(body)
            ?? throw ProblemException.Invalid("A header is null.", "Send an object with key and value.")).ToArray(),
        Timestamp = Timestamp is { } time ? Inputs.Time("timestamp", time).ToUnixTimeMilliseconds() : null,
    };
}

internal sealed class NewHeader
{
    [JsonRequired]
    public string Key { get; set; } = "";

    public JsonSlice Value { get; set; }

    [Description(NewRecord.EncodingHelp)]
    public string? Encoding { get; set; }

    public KeyValuePair<string, byte[]?> Decode(ReadOnlyMemory<byte> body) =>
        new(Key, Value.Decode(body, "header value", Encoding)?.ToArray());
}
