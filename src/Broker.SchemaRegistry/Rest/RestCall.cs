using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Broker.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using static Broker.SchemaRegistry.RegistryException;

namespace Broker.SchemaRegistry.Rest;

/// <summary>Reads one request and writes its response. Disposal returns their memory to the budget.</summary>
internal sealed class RestCall(HttpContext http, MemoryBudget memory) : IDisposable
{
    /// <summary>Fits the largest schema with its JSON escapes.</summary>
    public const int MaxBodyBytes = 4 << 20;

    /// <summary>A body is held as bytes, as a document and as UTF-16.</summary>
    public const int BodyCopies = 5;

    private const string MediaType = "application/vnd.schemaregistry.v1+json";
    private const int ResponseCopies = 8;
    private const int FlushBytes = 32 << 10;

    /// <summary>Memory pressure is checked whenever a request has grown by this much, so smaller ones pass.</summary>
    private const int StepBytes = 64 << 10;

    private static readonly JsonWriterOptions Writing = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private long _reserved;

    public HeapPressure Pressure { get; init; } = HeapPressure.OfProcess;

    public string Method => http.Request.Method;

    public Deleted Deleted => Flag("deletedOnly") ? Deleted.Only : Flag("deleted") ? Deleted.Include : Deleted.Exclude;

    /// <summary>From the raw target, because the decoded path cannot distinguish %2F from %252F.</summary>
    public string[] Segments()
    {
        string target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        string path = Uri.TryCreate(target, UriKind.Absolute, out Uri? url) && !target.StartsWith('/')
            ? url.AbsolutePath
            : target.Split('?', 2)[0];
        return path.Trim('/') is { Length: > 0 } trimmed
            ? Array.ConvertAll(trimmed.Split('/'), segment => Uri.UnescapeDataString(segment))
            : [];
    }

    public string?[] Texts(string name) => http.Request.Query[name].ToArray();

    public string Text(string name) => Texts(name).FirstOrDefault() ?? "";

    public bool Flag(string name) => Text(name) is { Length: > 0 } text && (bool.TryParse(text, out bool value)
        ? value
        : throw new RegistryException(BadRequest, $"The parameter '{name}' must be true or false."));

    /// <summary>Null if it is absent or negative.</summary>
    public int? Count(string name) => Text(name) is not { Length: > 0 } text ? null
        : !int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int value)
            ? throw new RegistryException(BadRequest, $"The parameter '{name}' must be a whole number.")
        : value < 0 ? null
        : value;

    /// <summary>Charges a list until it is sent. Long lists leave half of the budget to other requests.</summary>
    public IEnumerable<T> Page<T>(T[] all)
    {
        long bytes = all.LongLength * Unsafe.SizeOf<T>();
        if (bytes >= StepBytes && memory.Used >= memory.Capacity / 2)
            throw new RegistryException(Overloaded, "Other requests are using the memory for lists. Retry shortly.");
        memory.Reserve(bytes);
        _reserved += bytes;
        return all.Skip(Count("offset") ?? 0).Take(Count("limit") ?? int.MaxValue);
    }

    public async Task<T> ReadAsync<T>(Func<JsonElement, T> read)
    {
        long expectedBytes = http.Request.ContentLength ?? MaxBodyBytes;
        if (expectedBytes > MaxBodyBytes)
            throw TooLarge();

        using var body = new MemoryStream();
        byte[] chunk = new byte[4096];
        while (await http.Request.Body.ReadAsync(chunk, http.RequestAborted) is > 0 and int count)
        {
            if (body.Length + count > MaxBodyBytes)
                throw TooLarge();
            bool becomesLarge = _reserved < StepBytes && ReachesStep(count * BodyCopies);
            if (becomesLarge && !Pressure.TryAdmit(ClientProtocol.Http, expectedBytes * BodyCopies))
                throw new RegistryException(Overloaded, "The broker is short of memory. Retry shortly.");
            Reserve(count * BodyCopies);
            body.Write(chunk, 0, count);
        }

        try
        {
            ReadOnlyMemory<byte> json = body.GetBuffer().AsMemory(0, (int)body.Length);
            ReadOnlySpan<byte> bom = Encoding.UTF8.Preamble;
            using JsonDocument document = JsonDocument.Parse(json.Span.StartsWith(bom) ? json[bom.Length..] : json);
            return document.RootElement.ValueKind == JsonValueKind.Object
                ? read(document.RootElement)
                : throw new RegistryException(BadRequest, "The body must be a JSON object.");
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            // The second is for a string that is not valid Unicode.
            throw new RegistryException(BadRequest, $"The body is not valid JSON: {invalid.Message}");
        }
    }

    /// <summary>Charges a schema that is about to be sent, in place of the body or the previous schema.</summary>
    public void Hold(SchemaInfo schema)
    {
        memory.Release(Interlocked.Exchange(ref _reserved, 0));
        Reserve((long)schema.Text.Length * ResponseCopies);
    }

    public Task RespondAsync(Action<Utf8JsonWriter> write) => RespondAsync(http, write);

    public Task RespondWithTextAsync(string text)
    {
        http.Response.ContentType = MediaType;
        return http.Response.WriteAsync(text, http.RequestAborted);
    }

    /// <summary>Streams an array.</summary>
    public async Task RespondAsync<T>(IEnumerable<T> items, Action<Utf8JsonWriter, T> write)
    {
        http.Response.ContentType = MediaType;

        // Not disposed, which would flush: until the first flush, a failure can still become an error response.
        var json = new Utf8JsonWriter(http.Response.Body, Writing);
        json.WriteStartArray();
        foreach (T item in items)
        {
            write(json, item);
            if (json.BytesPending > FlushBytes)
                await json.FlushAsync(http.RequestAborted);
        }

        json.WriteEndArray();
        await json.FlushAsync(http.RequestAborted);
    }

    public static async Task RespondAsync(HttpContext http, Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Writing))
            write(json);
        (http.Response.ContentType, http.Response.ContentLength) = (MediaType, buffer.WrittenCount);
        await http.Response.Body.WriteAsync(buffer.WrittenMemory, CancellationToken.None);
    }

    public void Dispose() => memory.Release(_reserved);

    private bool ReachesStep(long bytes) => (_reserved % StepBytes) + bytes >= StepBytes;

    private void Reserve(long bytes)
    {
        // Only other requests count against the reduced budget, so that it admits one request of any size.
        bool isFull = ReachesStep(bytes) && memory.Used - _reserved >= Pressure.Scale(memory.Capacity);
        if (isFull || !memory.TryReserve(bytes))
            throw new RegistryException(Overloaded, "Other requests are using all memory. Retry shortly.");
        _reserved += bytes;
    }

    private static RegistryException TooLarge() =>
        new(413, $"The request has more than {MaxBodyBytes} bytes. Split the schema, and use references.");
}
