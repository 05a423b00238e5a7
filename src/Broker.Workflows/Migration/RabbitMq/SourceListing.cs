using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace Broker.Workflows.Migration.RabbitMq;

/// <param name="Messages">Including unacknowledged ones, as of some seconds ago. Null if not yet counted.</param>
/// <param name="Limit">Null if the source does not report it.</param>
internal sealed record ListedQueue(string Name, long? Messages, DeliveryLimit? Limit);

/// <summary>Reads from the source's management API what AMQP does not show.</summary>
internal sealed class SourceListing : IDisposable
{
    private readonly HttpClient _http;
    private readonly Uri _url;

    public SourceListing(string url, SourceAddress source)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? root)
            || root is not { Scheme: "http" or "https", UserInfo: "", Query: "" })
        {
            throw new UsageException("--from-api must be http[s]://host:port; it uses the login of --from");
        }

        _url = new($"{root.AbsoluteUri.TrimEnd('/')}/api/queues/{Uri.EscapeDataString(source.VirtualHost)}"
            + "?disable_stats=true&enable_queue_totals=true&columns=name,type,messages,delivery_limit");
        byte[] login = Encoding.UTF8.GetBytes($"{source.User}:{source.Password}");
        _http = new() { MaxResponseContentBufferSize = 256 << 20 };
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic", Convert.ToBase64String(login));
    }

    public async Task<Dictionary<string, ListedQueue>> ReadAsync()
    {
        try
        {
            using var queues = JsonDocument.Parse(await _http.GetByteArrayAsync(_url));
            return queues.RootElement.EnumerateArray().Select(Read).ToDictionary(each => each.Name);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException or JsonException
            or InvalidOperationException or KeyNotFoundException)
        {
            throw new IOException(
                $"cannot list the source's queues at {_url.GetLeftPart(UriPartial.Path)}: {e.Message.TrimEnd('.')}. "
                + "Check that --from-api is its management API, and that the user of --from may use it.");
        }
    }

    public void Dispose() => _http.Dispose();

    private static ListedQueue Read(JsonElement queue)
    {
        DeliveryLimit? limit = Field("delivery_limit") switch
        {
            { ValueKind: JsonValueKind.Number } number when number.GetInt64() >= 0 => new(number.GetInt64(), true),
            { ValueKind: JsonValueKind.Number or JsonValueKind.String } => new(null, IsExact: true),
            _ => $"{Field("type")}" == "classic" ? new(null, IsExact: true) : null,
        };
        return new(
            $"{queue.GetProperty("name")}",
            Field("messages") is { ValueKind: JsonValueKind.Number } messages ? messages.GetInt64() : null, limit);

        JsonElement Field(string name) => queue.TryGetProperty(name, out JsonElement value) ? value : default;
    }
}
