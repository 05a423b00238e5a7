using Broker.HttpApi.Errors;
using Broker.Schemas.Records;

namespace Broker.HttpApi.Records;

/// <summary>The fields of a request that describe one key or value.</summary>
/// <param name="Name">"key", "value" or "header value".</param>
internal readonly record struct NewPayload(string Name, JsonSlice Data, string? Encoding, JsonSlice Base64)
{
    private static readonly ReadOnlyMemory<byte> JsonNull = "null"u8.ToArray();

    /// <summary>Null if no field selects a schema.</summary>
    public SchemaChoice? Choice { get; init; }

    public JsonSlice Original { get; init; }

    /// <summary>A null is a tombstone, unless its encoding says that it is the schema's null.</summary>
    public bool UsesSchema => Encoding is null
        ? Choice is not null && Data.Length > 0
        : Encoding.Replace("_", "", StringComparison.Ordinal).Equals("schema", StringComparison.OrdinalIgnoreCase);

    /// <summary>The bytes to store, or the JSON to encode. The result may refer to <paramref name="body"/>.</summary>
    public ReadOnlyMemory<byte>? Decode(ReadOnlyMemory<byte> body)
    {
        if (Base64.Length > 0 && (Data.Length > 0 || Encoding is not null))
            throw ProblemException.Invalid($"The {Name} is also given in base64.", "Send it in one field only.");
        if (UsesSchema)
            return Data.Length > 0 ? body.Slice(Data.Start, Data.Length) : JsonNull;
        if ((Choice is not null || Original.Length > 0) && (Data.Length > 0 || Base64.Length > 0))
        {
            throw ProblemException.Invalid(
                $"The {Name} has schema fields, but another encoding.", $"Send JSON with the {Name}Encoding schema.");
        }

        return Base64.Length > 0 ? Base64.Decode(body, Name, "base64") : Data.Decode(body, Name, Encoding);
    }

    public async ValueTask<byte[]> EncodeAsync(
        PayloadConverter converter, ReadOnlyMemory<byte> body, CancellationToken token)
    {
        if (Choice?.Problem is { } problem)
            throw ProblemException.Invalid($"For the {Name}, {problem}.", "Send a schema id, or a subject.");
        byte[]? original = Original.Decode(body, $"original {Name}", "base64")?.ToArray();
        try
        {
            return await converter.EncodeAsync(Decode(body)!.Value, Choice ?? new(), original, token);
        }
        catch (FormatException e)
        {
            throw new ProblemException(400, "INVALID_RECORD", e.Message, "Correct it, or select another schema.");
        }
    }
}
