using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>A request to the HTTP API that awaits its response.</summary>
internal sealed record HttpCall(int Instance, HttpHead Head)
{
    /// <summary>The method and the segments of the path.</summary>
    public string[] Route =>
        [Head.Word(0), .. Head.Word(1).Split('?')[0].Split('/', StringSplitOptions.RemoveEmptyEntries)];

    /// <summary>Null unless it reads, writes or settles records.</summary>
    public Exchange? Request { get; set; }
}

/// <summary>Finds the writes, deliveries and acknowledgements of all HTTP connections. Thread-safe.</summary>
internal sealed class HttpCalls(RecordTrail trail)
{
    private const int MaxReceipts = 100_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _receipts = [];
    private readonly Queue<string> _oldest = [];

    public Exchange? OfRequest(HttpCall call, byte[] body)
    {
        if (call.Route is ["POST", "api", "v1", "topics", var topic, "records"])
        {
            // A body in JSON Lines has no enclosing object.
            IEnumerable<JsonElement> records = Parse(body).SelectMany(
                root => Field(root, "records").ValueKind == JsonValueKind.Array ? Items(root, "records") : [root]);
            return new Exchange(call.Instance, "HTTP produce request", Moment.Output) { Targets = { topic } }
                .Mark(RecordStep.WriteSent, records.Select(RecordOf).Select(trail.FindOutputId).OfType<long>());
        }

        if (call.Route is [_, "api", "v1", "queues" or "topics", _, "receive" or "records" or "tail"])
            return new(call.Instance, "HTTP read request", Moment.Read);
        if (call.Route is not ["POST", "api", "v1", "queues", _, "acknowledge"] || Parse(body) is not [var request])
            return null;
        IEnumerable<string> receipts = Items(request, "receipts").Select(TextOf);
        long[] ids;
        lock (_gate)
            ids = [.. receipts.Where(_receipts.ContainsKey).Select(receipt => _receipts[receipt])];
        return TextOf(Field(request, "outcome")).ToUpperInvariant() switch
        {
            "" or "ACCEPT" =>
                new Exchange(call.Instance, "HTTP acknowledge request", Moment.Commit).Mark(RecordStep.CommitSent, ids),
            "RELEASE" => new Exchange(call.Instance).Mark(RecordStep.Released, ids),
            "REJECT" => new Exchange(call.Instance).Mark(RecordStep.Discarded, ids),
            _ => null,
        };
    }

    public Exchange? OfResponse(HttpCall call, string status, byte[] body)
    {
        IEnumerable<long> ids = call.Request?.Marks.Select(mark => mark.Id) ?? [];
        return (status.StartsWith('2'), call.Request?.Moment, call.Route) switch
        {
            (true, Moment.Output, _) => new Exchange(call.Instance, "HTTP produce response", Moment.OutputStored)
                .Mark(RecordStep.WriteStored, ids),
            (false, Moment.Output, _) => new Exchange(call.Instance).Mark(RecordStep.WriteFailed, ids),
            (true, Moment.Commit, _) => new Exchange(call.Instance, "HTTP acknowledge response", Moment.CommitStored)
                .Mark(RecordStep.Committed, ids),
            (true, Moment.Read, [.., var source, _]) =>
                Deliver(call.Instance, source, [.. Parse(body).SelectMany(page => Items(page, "records"))]),
            _ => null,
        };
    }

    /// <summary>The JSON values of a body; none if it is malformed, which the broker reports.</summary>
    private static List<JsonElement> Parse(byte[] body)
    {
        List<JsonElement> values = [];
        try
        {
            for (Utf8JsonReader reader = new(body, new() { AllowMultipleValues = true }); reader.Read();)
                values.Add(JsonElement.ParseValue(ref reader));
            return values;
        }
        catch (JsonException)
        {
            return [];
        }
    }

    private static JsonElement Field(JsonElement owner, string name) =>
        owner.ValueKind == JsonValueKind.Object && owner.TryGetProperty(name, out JsonElement value) ? value : default;

    private static JsonElement[] Items(JsonElement owner, string name) =>
        Field(owner, name) is { ValueKind: JsonValueKind.Array } array ? [.. array.EnumerateArray()] : [];

    private static string TextOf(JsonElement value)
    {
        try
        {
            return value.ToString();
        }
        catch (InvalidOperationException)
        {
            // The string is not valid Unicode.
            return "";
        }
    }

    private static byte[] BytesOf(JsonElement owner, string name, string encoding)
    {
        string text = TextOf(Field(owner, name));
        return TextOf(Field(owner, encoding)) == "base64" && Base64.IsValid(text)
            ? Convert.FromBase64String(text)
            : Encoding.UTF8.GetBytes(text);
    }

    private static DeliveredRecord RecordOf(JsonElement record) => new(
        BytesOf(record, "key", "keyEncoding"),
        BytesOf(record, "value", "valueEncoding"),
        name => Items(record, "headers").Where(header => TextOf(Field(header, "key")) == name)
            .Select(header => Encoding.UTF8.GetString(BytesOf(header, "value", "encoding"))).LastOrDefault());

    private Exchange? Deliver(int instance, string source, JsonElement[] records)
    {
        Exchange delivery = new(instance, "HTTP delivery", Moment.Delivery) { Records = records.Length };
        foreach (JsonElement record in records)
        {
            if (trail.FindId(RecordOf(record)) is not { } id)
                continue;
            delivery.Mark(RecordStep.Delivered, id, source);
            lock (_gate)
            {
                if (TextOf(Field(record, "receipt")) is not "" and var receipt && _receipts.TryAdd(receipt, id))
                    _oldest.Enqueue(receipt);
                if (_oldest.Count > MaxReceipts)
                    _receipts.Remove(_oldest.Dequeue());
            }
        }

        return records is [] ? null : delivery;
    }
}
