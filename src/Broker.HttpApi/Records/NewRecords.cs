using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Text;
using System.Text.Json.Serialization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Protocol.Records;
using Broker.Schemas.Records;
using Broker.Server.Routing;

namespace Broker.HttpApi.Records;

/// <summary>Also accepts the response of a read or a receive.</summary>
internal sealed record NewRecords([property: Description("1 to 10000 records.")] NewRecordList Records)
{
    [Description(NewRecord.Ignored)]
    public string? Cursor { get; set; }

    [Description(NewRecord.Ignored)]
    public bool? CaughtUp { get; set; }

    [Description(NewRecord.Ignored)]
    public int[]? Unavailable { get; set; }

    [Description(NewRecord.Ignored)]
    public int? LockDurationMs { get; set; }
}

/// <summary>Stops the parser at the limit, since an empty record takes a hundred times its size in memory.</summary>
internal sealed class NewRecordList : Collection<NewRecord>
{
    protected override void InsertItem(int index, NewRecord item)
    {
        if (Count == ProduceEndpoint.MaxRecords)
            throw ProblemException.TooLarge($"'records' has more than {ProduceEndpoint.MaxRecords} items.");
        base.InsertItem(index, item);
    }
}

/// <summary>Also accepts a record of a response, and a line of <c>broker consume --format json</c>.</summary>
internal sealed class NewRecord
{
    public const string Ignored = "Ignored, so that what was read can be produced again.";
    public const string Base64Help = "Binary data, as 'broker consume' prints it.";

    private const string EncodingHelp = "text, json, base64 or schema. Default: schema if a field selects one, "
        + "otherwise text for a string and json for any other value.";
    private const string IdHelp = "Encodes the JSON with this schema.";
    private const string VersionHelp = "The subject's version. Default: the latest.";
    private const string MessageHelp = "The Protobuf message. Default: the first.";
    private const string OriginalHelp = "Bytes in base64, which are stored instead if they decode to the same JSON.";
    private const long NoTimestamp = -1;
    private const long MaxDurationMs = 999_999_999_999_999_999;

    private JsonSlice? _value;

    public JsonSlice Key { get; set; }

    [Description(EncodingHelp)]
    public string? KeyEncoding { get; set; }

    [Description("Any JSON value. Null is a tombstone. Required, unless the record has valueBase64 or offset.")]
    public JsonSlice Value { get => _value ?? default; set => _value = value; }

    [Description(EncodingHelp)]
    public string? ValueEncoding { get; set; }

    public IReadOnlyList<NewHeader>? Headers { get; set; }

    [Description("Default: by the murmur2 hash of the key, as in Kafka's Java client.")]
    public int? Partition { get; set; }

    [Description("Unix milliseconds. Default: now.")]
    public long? Timestamp { get; set; }

    [Description("In a queue: the ordered group. Without a key, it selects the partition.")]
    public string? GroupId { get; set; }

    [Description("In a queue: 0 to 9, the highest first. Default 4.")]
    public int? Priority { get; set; }

    [Description("In a queue: milliseconds from the timestamp to the delivery.")]
    public long? DelayMs { get; set; }

    [Description("In a queue: milliseconds from the timestamp to the expiry.")]
    public long? TtlMs { get; set; }

    [Description(Base64Help)]
    public JsonSlice KeyBase64 { get; set; }

    [Description(IdHelp)]
    public int? KeySchemaId { get; set; }

    [Description("Encodes the JSON with this subject's schema. Default: TOPIC-key.")]
    public string? KeySubject { get; set; }

    [Description(VersionHelp)]
    public int? KeyVersion { get; set; }

    [Description(MessageHelp)]
    public string? KeyMessage { get; set; }

    [Description(OriginalHelp)]
    public JsonSlice KeyOriginal { get; set; }

    [Description(Base64Help)]
    public JsonSlice ValueBase64 { get; set; }

    [Description(IdHelp)]
    public int? ValueSchemaId { get; set; }

    [Description("Encodes the JSON with this subject's schema. Default: TOPIC-value.")]
    public string? ValueSubject { get; set; }

    [Description(VersionHelp)]
    public int? ValueVersion { get; set; }

    [Description(MessageHelp)]
    public string? ValueMessage { get; set; }

    [Description(OriginalHelp)]
    public JsonSlice ValueOriginal { get; set; }

    [Description(Ignored)]
    public string? Topic { get; set; }

    [Description(Ignored)]
    public long? Offset { get; set; }

    [Description(Ignored)]
    public int? DeliveryCount { get; set; }

    [Description(Ignored)]
    public string? Receipt { get; set; }

    [Description(Ignored)]
    public string? KeyError { get; set; }

    [Description(Ignored)]
    public string? ValueError { get; set; }

    public NewPayload KeyFields() => new("key", Key, KeyEncoding, KeyBase64)
    {
        Choice = ChoiceOf(KeySchemaId, KeySubject, KeyVersion, KeyMessage),
        Original = KeyOriginal,
    };

    public NewPayload ValueFields() => new("value", Value, ValueEncoding, ValueBase64)
    {
        Choice = ChoiceOf(ValueSchemaId, ValueSubject, ValueVersion, ValueMessage),
        Original = ValueOriginal,
    };

    /// <summary>The result refers to <paramref name="body"/>. A payload with a schema is still JSON.</summary>
    public OutgoingRecord Decode(ReadOnlyMemory<byte> body)
    {
        // A forgotten value must not delete a key. The command line omits the value of a tombstone that it read.
        if (_value is null && ValueBase64.Length == 0 && Offset is null)
            throw ProblemException.Invalid("The record has no value.", "Send value (required); null is a tombstone.");
        return new(KeyFields().Decode(body), ValueFields().Decode(body))
        {
            Partition = Partition,
            Headers = DecodeHeaders(body),
            Timestamp = Timestamp is { } time and not NoTimestamp
                ? Inputs.Time("timestamp", time).ToUnixTimeMilliseconds()
                : null,
        };
    }

    private static SchemaChoice? ChoiceOf(int? id, string? subject, int? version, string? message) =>
        (id, subject, version, message) is (null, null, null, null) ? null : new(id, subject, version, message);

    private List<KeyValuePair<string, byte[]?>>? DecodeHeaders(ReadOnlyMemory<byte> body)
    {
        var headers = Headers?.Select(header => header?.Decode(body) ?? throw ProblemException.Invalid(
            "A header is null.", "Send an object with key and value.")).ToList();
        if (GroupId is { } group)
            Set(QueueHeaders.GroupId, group != "" ? group : throw Inputs.Invalid("groupId", "", "a non-empty string"));
        if (Priority is { } priority)
            Set(QueueHeaders.Priority, $"{Inputs.InRange("priority", priority, 0, 9)}");
        if (DelayMs is { } delay)
            Set(QueueHeaders.Delay, $"{Inputs.InRange("delayMs", delay, 0, MaxDurationMs)}");
        if (TtlMs is { } timeToLive)
            Set(QueueHeaders.TimeToLive, $"{Inputs.InRange("ttlMs", timeToLive, 1, MaxDurationMs)}");
        return headers;

        void Set(string name, string value) =>
            headers = [.. (headers ?? []).Where(each => each.Key != name), new(name, Encoding.UTF8.GetBytes(value))];
    }
}

internal sealed class NewHeader
{
    [JsonRequired]
    public string Key { get; set; } = "";

    public JsonSlice Value { get; set; }

    [Description("text, json or base64. Default: text for a string, json for any other value.")]
    public string? Encoding { get; set; }

    [Description(NewRecord.Base64Help)]
    public JsonSlice ValueBase64 { get; set; }

    public KeyValuePair<string, byte[]?> Decode(ReadOnlyMemory<byte> body)
    {
        var fields = new NewPayload("header value", Value, Encoding, ValueBase64);
        return fields.UsesSchema
            ? throw Inputs.Invalid("a header's encoding", Encoding!, "text, json or base64")
            : new(Key, fields.Decode(body)?.ToArray());
    }
}
