namespace Broker.Schemas.Records;

/// <summary>
/// Converts the keys or the values of a topic to and from JSON, with schemas from a registry. Not thread-safe.
/// </summary>
internal abstract class PayloadConverter(string topic, bool isKey, TimeProvider time)
{
    /// <summary>Binary data can look like any id, so only this many lookups may fail in each interval.</summary>
    private const int MaxFailures = 20;
    private const long MaxCachedBytes = 32 << 20;
    private const int MaxSubjects = 1000;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<int, ParsedSchema> _schemas = [];
    private readonly Dictionary<(string Subject, int? Version), int> _ids = [];
    private readonly Dictionary<int, string> _failures = [];
    private string? _outage;
    private long _failedAt;
    private long _cachedBytes;

    /// <summary>Whether every decoded payload has its <see cref="DecodedPayload.Original"/>.</summary>
    public bool KeepsOriginal { get; init; }

    /// <summary>A payload with more JSON than this is not decoded.</summary>
    public virtual int MaxJsonBytes => SchemaLimits.MaxConvertedBytes;

    /// <summary>Null for a key without a schema id, since many topics have schemas only for their values.</summary>
    public async ValueTask<DecodedPayload?> DecodeAsync(
        ReadOnlyMemory<byte> bytes, IEnumerable<string> headerNames, CancellationToken token)
    {
        if (headerNames.Contains(GuidHeader.Name(isKey)))
            return new(null, $"it {GuidHeader.Explain(isKey)}");
        if (!WireFormat.TryRead(bytes.Span, out int id, out _) || id < 1)
            return isKey ? null : new(null, "it does not start with a schema id");
        if (!_schemas.ContainsKey(id) && await LoadOrExplainAsync(id, token) is { } failure)
            return new(null, $"schema {id} is not available: {failure}");

        ParsedSchema schema = _schemas[id];
        ReadOnlySpan<byte> payload = bytes.Span[WireFormat.HeaderSize..];
        try
        {
            byte[] json = schema.ToJson(payload, MaxJsonBytes);
            string? message = (schema as ProtobufSchema)?.MessageNameOf(payload);
            bool needsOriginal = KeepsOriginal || !IsRestored(schema, json, message, payload);
            return new(json) { SchemaId = id, Message = message, Original = needsOriginal ? bytes.ToArray() : null };
        }
        catch (PayloadException e)
        {
            return new(null, $"it does not match schema {id}: {e.Error}");
        }
    }

    /// <summary>
    /// Returns <paramref name="original"/> itself if the JSON is what it decodes to, so that a record keeps its bytes
    /// unless it was edited. Failed lookups throw the registry's exception.
    /// </summary>
    /// <exception cref="FormatException">The JSON does not match the schema.</exception>
    public async ValueTask<byte[]> EncodeAsync(
        ReadOnlyMemory<byte> json, SchemaChoice choice, byte[]? original, CancellationToken token)
    {
        (int id, ParsedSchema schema) = await ResolveAsync(choice, token);
        byte[]? before = DecodeOriginal(schema, id, choice.Message, original);
        if (before is not null && json.Span.SequenceEqual(before))
            return original!;

        try
        {
            byte[] payload = schema.FromJson(json.Span, choice.Message);
            bool isUnchanged = before is not null && before.AsSpan().SequenceEqual(schema.ToJson(payload));
            return isUnchanged ? original! : WireFormat.Frame(id, payload);
        }
        catch (PayloadException e)
        {
            throw new FormatException($"the {(isKey ? "key" : "value")} does not match schema {id}: {e.Error}", e);
        }
    }

    /// <summary>A subject's latest version is looked up once, so that one run uses one schema.</summary>
    public async ValueTask<(int Id, ParsedSchema Schema)> ResolveAsync(SchemaChoice choice, CancellationToken token)
    {
        if (choice.Id is not { } id)
        {
            (string Subject, int? Version) name =
                (choice.Subject ?? $"{topic}-{(isKey ? "key" : "value")}", choice.Version);
            if (!_ids.TryGetValue(name, out id))
            {
                if (_ids.Count == MaxSubjects)
                    _ids.Clear();
                _ids[name] = id = await GetIdAsync(name.Subject, name.Version, token);
            }
        }

        return (id, _schemas.GetValueOrDefault(id) ?? await LoadAsync(id, token));
    }

    protected abstract Task<ParsedSchema> GetSchemaAsync(int id, CancellationToken token);

    /// <param name="version">Null for the latest.</param>
    protected abstract Task<int> GetIdAsync(string subject, int? version, CancellationToken token);

    /// <summary>Null unless this is a failed lookup. An outage also fails the lookups of other ids.</summary>
    protected abstract (string Reason, bool IsOutage)? Explain(Exception failure);

    // Protobuf's unknown fields, Avro's block sizes and JSON's layout are not part of the decoded JSON.
    private static bool IsRestored(ParsedSchema schema, byte[] json, string? message, ReadOnlySpan<byte> payload)
    {
        try
        {
            return payload.SequenceEqual(schema.FromJson(json, message));
        }
        catch (PayloadException)
        {
            return false;
        }
    }

    private byte[]? DecodeOriginal(ParsedSchema schema, int id, string? message, byte[]? original)
    {
        if (!WireFormat.TryRead(original, out int originalId, out ReadOnlySpan<byte> payload) || originalId != id)
            return null;
        try
        {
            bool isSameMessage = (schema as ProtobufSchema)?.MessageNameOf(payload) == message;
            return isSameMessage ? schema.ToJson(payload, MaxJsonBytes) : null;
        }
        catch (PayloadException)
        {
            return null;
        }
    }

    private async Task<ParsedSchema> LoadAsync(int id, CancellationToken token)
    {
        ParsedSchema schema = await GetSchemaAsync(id, token);
        if ((_cachedBytes += schema.EstimatedBytes) > MaxCachedBytes)
        {
            _schemas.Clear();
            _cachedBytes = schema.EstimatedBytes;
        }

        return _schemas[id] = schema;
    }

    private async ValueTask<string?> LoadOrExplainAsync(int id, CancellationToken token)
    {
        if (time.GetElapsedTime(_failedAt) >= RetryInterval)
        {
            _failures.Clear();
            _outage = null;
        }

        if ((_failures.GetValueOrDefault(id) ?? _outage) is { } known)
            return known;
        if (_failures.Count == MaxFailures)
            return $"it was not looked up, because {MaxFailures} other lookups have just failed";
        try
        {
            await LoadAsync(id, token);
            return null;
        }
        catch (Exception e) when (Explain(e) is var (reason, isOutage))
        {
            (_failedAt, _outage) = (time.GetTimestamp(), isOutage ? reason : null);
            return _failures[id] = reason;
        }
    }
}
