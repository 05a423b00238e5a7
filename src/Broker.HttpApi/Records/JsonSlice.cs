using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;

namespace Broker.HttpApi.Records;

internal enum PayloadEncoding
{
    Text,
    Json,
    Base64,
    Schema,
}

/// <summary>Where a key or value lies in the request body, so that parsing copies nothing. Default: null.</summary>
[JsonConverter(typeof(Converter))]
internal readonly record struct JsonSlice(int Start, int Length, bool IsEscaped)
{
    /// <summary>Without an encoding, a string is text and any other value is JSON.</summary>
    public ReadOnlyMemory<byte>? Decode(ReadOnlyMemory<byte> body, string name, string? encodingName)
    {
        PayloadEncoding? encoding = Inputs.Choice<PayloadEncoding>("an encoding", encodingName);
        if (Length == 0)
            return default(ReadOnlyMemory<byte>?);
        ReadOnlyMemory<byte> json = body.Slice(Start, Length);
        bool isString = json.Span[0] == '"';
        if (encoding == PayloadEncoding.Json || (encoding is null && !isString))
            return json;
        if (!isString)
            throw ProblemException.Invalid($"The {name} is not a string.", "Send a string, or use the json encoding.");
        if (encoding != PayloadEncoding.Base64 && !IsEscaped)
            return json[1..^1];

        var reader = new Utf8JsonReader(json.Span);
        reader.Read();
        try
        {
            if (encoding == PayloadEncoding.Base64)
                return reader.GetBytesFromBase64();
            byte[] text = GC.AllocateUninitializedArray<byte>(Length);
            return text.AsMemory(0, reader.CopyString(text));
        }
        catch (Exception e) when (e is FormatException or InvalidOperationException)
        {
            throw ProblemException.Invalid(
                $"The {name} is not valid {(e is FormatException ? "base64" : "Unicode")}.",
                "Send binary data in standard base64 with padding.");
        }
    }

    /// <summary>Positions are valid only when the whole body is deserialized from one span.</summary>
    internal sealed class Converter : JsonConverter<JsonSlice>
    {
        public override JsonSlice Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (reader.TokenType == JsonTokenType.Null)
                return default;
            (int start, bool isEscaped) = ((int)reader.TokenStartIndex, reader.ValueIsEscaped);
            reader.Skip();
            return new JsonSlice(start, (int)reader.BytesConsumed - start, isEscaped);
        }

        public override void Write(Utf8JsonWriter writer, JsonSlice value, JsonSerializerOptions options) =>
            throw new NotSupportedException("Slices appear only in requests.");
    }
}
