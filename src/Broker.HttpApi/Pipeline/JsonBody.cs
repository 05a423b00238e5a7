using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Broker.HttpApi.Errors;
using Broker.Protocol;
using Broker.Storage;
using Microsoft.AspNetCore.Http;

namespace Broker.HttpApi.Pipeline;

/// <summary>A request body in a pooled buffer, within the limits on size, nesting and memory.</summary>
internal sealed class JsonBody(ApiCall call) : IDisposable
{
    public const string MediaType = "application/json";
    public const int MaxDepth = 64;
    public const int MaxAdminBytes = 1 << 20;

    private const int MaxValues = 250_000;
    private const int BytesPerValue = 128;
    private const int FirstBytes = 64 << 10;

    /// <summary>The pooled buffer, which may be twice as large, and two copies on the way to the leader.</summary>
    private const int MemoryFactor = 4;

    /// <summary>The media types of JSON lines.</summary>
    public static readonly string[] LineTypes = ["application/x-ndjson", "application/jsonl"];

    private static readonly TimeSpan ReceiveTimeout = TimeSpan.FromSeconds(60);

    private byte[] _buffer = [];

    public ReadOnlyMemory<byte> Bytes { get; private set; }

    public static ProblemException NotJson() => new(
        415, "UNSUPPORTED_MEDIA_TYPE", "The body must be uncompressed JSON in UTF-8.",
        "Send the header 'Content-Type: application/json', as curl --json does.");

    /// <summary>Reads a body that holds no records.</summary>
    public static async Task<T> ReadAsync<T>(ApiCall call, JsonTypeInfo<T> type)
    {
        using var body = new JsonBody(call);
        await body.ReceiveAdminAsync();
        return body.Parse(type, hasRecords: false);
    }

    /// <summary>Receives a body that holds no records.</summary>
    public Task ReceiveAdminAsync(bool anyType = false) =>
        ReceiveAsync(Math.Min(MaxAdminBytes, call.Limits.MaxRequestBytes), anyType: anyType);

    /// <param name="linesField">Also accepts JSON lines, as the items of an array in this field.</param>
    /// <param name="anyType">Does not require a media type.</param>
    public async Task ReceiveAsync(int maxBytes, string? linesField = null, bool anyType = false)
    {
        HttpRequest request = call.Http.Request;
        bool isJson = anyType || request.HasJsonContentType();
        bool hasLines = !isJson && linesField is not null
            && LineTypes.Contains(request.ContentType?.Split(';')[0].Trim(), StringComparer.OrdinalIgnoreCase);
        if (!(isJson || hasLines) || request.Headers.ContentEncoding.Any(name => name != "identity"))
            throw NotJson();
        if (request.ContentLength > maxBytes)
            throw TooLarge(maxBytes);

        // One spare byte detects a chunked body that is too long.
        int capacity = (int)(request.ContentLength ?? maxBytes) + 1;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
        timeout.CancelAfter(ReceiveTimeout);
        try
        {
            for (int read = -1; read != 0 && Bytes.Length <= maxBytes;)
            {
                if (Bytes.Length == _buffer.Length)
                    await GrowAsync(Bytes.IsEmpty ? Math.Min(capacity, FirstBytes) : capacity);
                read = await request.Body.ReadAsync(_buffer.AsMemory(Bytes.Length), timeout.Token);
                Bytes = _buffer.AsMemory(0, Bytes.Length + read);
            }
        }
        catch (OperationCanceledException) when (!call.Token.IsCancellationRequested)
        {
            throw new ProblemException(
                408, "REQUEST_TIMED_OUT", "The body did not arrive within 60 seconds.", "Send smaller requests.");
        }

        if (Bytes.Length > maxBytes)
            throw TooLarge(maxBytes);
        if (Bytes.Span.StartsWith(Encoding.UTF8.Preamble))
            Bytes = Bytes[Encoding.UTF8.Preamble.Length..];
        if (hasLines)
            JoinLines(linesField!);
    }

    public T Parse<T>(JsonTypeInfo<T> type, bool hasRecords)
    {
        ReadOnlySpan<byte> json = Bytes.Span;
        if (!Utf8.IsValid(json))
            throw JsonErrors.Malformed("The body is not valid UTF-8.");
        try
        {
            // Commas bound the number of values, which spares most record batches a second pass.
            int values = json.Count((byte)',');
            if (!hasRecords || values > MaxValues)
                values = CountValues(json, hasRecords);
            if (call.Limits.Memory.Used > 2 * call.Limits.Memory.Capacity)
                throw ProblemException.Overloaded("Other HTTP requests are using all memory of the API.");
            call.Reserve((long)values * BytesPerValue);
            return JsonSerializer.Deserialize(json, type) ?? throw new JsonException(null, "$", 0, 0);
        }
        catch (JsonException failure)
        {
            throw JsonErrors.Explain(failure, json, type);
        }
    }

    public void Dispose()
    {
        PooledArrays.Return(_buffer);
        (_buffer, Bytes) = ([], default);
    }

    private static ProblemException TooLarge(int maxBytes) =>
        ProblemException.TooLarge($"The body is larger than the limit of {maxBytes} bytes.");

    /// <summary>Counts the values that become objects. Record keys and values stay bytes.</summary>
    private static int CountValues(ReadOnlySpan<byte> json, bool hasRecords)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        int count = 0;
        while (reader.Read())
        {
            if (!hasRecords && reader.ValueSpan.Length > short.MaxValue)
                throw ProblemException.Invalid("A string is too long.", $"Use up to {short.MaxValue} bytes.");
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                if (hasRecords
                    && (reader.ValueSpan.SequenceEqual("value"u8) || reader.ValueSpan.SequenceEqual("key"u8)))
                    reader.Skip();
            }
            else if (reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject) && ++count > MaxValues)
            {
                throw ProblemException.TooLarge($"The body has more than {MaxValues} JSON values.");
            }
        }

        return count;
    }

    // The line breaks stay, so that errors name the caller's line numbers.
    private void JoinLines(string field)
    {
        ReadOnlySpan<byte> lines = Bytes.Span.TrimEnd(" \t\r\n"u8);
        string start = $"{{\"{field}\":[";
        byte[] joined = ArrayPool<byte>.Shared.Rent(start.Length + lines.Length + lines.Count((byte)'\n') + 2);
        int length = Encoding.UTF8.GetBytes(start, joined);
        for (int end; (end = lines.IndexOf((byte)'\n')) >= 0; lines = lines[(end + 1)..])
        {
            Append(lines[..end]);
            Append(lines[..end].ContainsAnyExcept(" \t\r"u8) ? ",\n"u8 : "\n"u8);
        }

        Append(lines);
        Append("]}"u8);
        PooledArrays.Return(_buffer);
        (_buffer, Bytes) = (joined, joined.AsMemory(0, length));

        void Append(ReadOnlySpan<byte> part)
        {
            part.CopyTo(joined.AsSpan(length));
            length += part.Length;
        }
    }

    // In two steps, so that a body that is only announced, or is small and chunked, holds little.
    private async ValueTask GrowAsync(int size)
    {
        await call.ReserveAsync((long)MemoryFactor * size);
        byte[] larger = ArrayPool<byte>.Shared.Rent(size);
        Bytes.CopyTo(larger);
        PooledArrays.Return(_buffer);
        _buffer = larger;
    }
}
