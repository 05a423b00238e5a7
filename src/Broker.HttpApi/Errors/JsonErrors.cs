using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Broker.HttpApi.Errors;

/// <summary>Explains a rejected body in terms of JSON. The serializer's own messages name .NET types.</summary>
internal static class JsonErrors
{
    private const int MaxPathLength = 200;

    public static ProblemException Malformed(string detail) =>
        new(400, "MALFORMED_JSON", detail, "Send one JSON object in UTF-8, without comments or trailing commas.");

    public static ProblemException Explain(JsonException failure, ReadOnlySpan<byte> json, JsonTypeInfo root)
    {
        bool Says(string text) => failure.Message.Contains(text, StringComparison.Ordinal);
        if (json.Trim(" \t\r\n"u8).IsEmpty)
            return Malformed("The body is empty.");
        if (failure.Path is null || failure.InnerException is JsonException)
        {
            string place = $"line {failure.LineNumber + 1}, byte {failure.BytePositionInLine + 1}";
            return Says("maximum configured depth")
                ? ProblemException.Invalid(
                    $"The JSON is nested more than {root.Options.MaxDepth} deep at {place}.",
                    "Send a deeper record value as text.")
                : Malformed($"The body is not valid JSON at {place}.");
        }

        string path = failure.Path[..Math.Min(failure.Path.Length, MaxPathLength)];
        if (Says("Duplicate propert"))
            return ProblemException.Invalid($"{path} is repeated.", "Send each field once.");
        string cause = Says("could not be mapped") ? "is not a known field"
            : Says("missing required") ? "lacks a required field"
            : "has the wrong type or an invalid value";
        return ProblemException.Invalid($"{path} {cause}.", $"Send {Describe(Find(root, path))}.");
    }

    /// <summary>The type at a path, or of its last known ancestor.</summary>
    private static JsonTypeInfo Find(JsonTypeInfo type, string path)
    {
        foreach (string step in path.Split('.', '[').Skip(1))
        {
            if ((type.ElementType ?? type.Properties.FirstOrDefault(p => p.Name == step)?.PropertyType) is not { } next)
                break;
            type = type.Options.GetTypeInfo(next);
        }

        return type;
    }

    private static string Describe(JsonTypeInfo type) => type.Kind switch
    {
        JsonTypeInfoKind.Object => "an object with the fields "
            + string.Join(", ", type.Properties.Select(each => each.Name + (each.IsRequired ? " (required)" : ""))),
        JsonTypeInfoKind.Dictionary => "an object",
        JsonTypeInfoKind.Enumerable => "an array",
        _ => Type.GetTypeCode(Nullable.GetUnderlyingType(type.Type) ?? type.Type) switch
        {
            TypeCode.Boolean => "true or false",
            TypeCode.Int32 => "a 32-bit integer, without quotes or a decimal point",
            TypeCode.Int64 => "a 64-bit integer, without quotes or a decimal point",
            TypeCode.Double => "a number, without quotes",
            _ => "a string of valid Unicode",
        },
    };
}
