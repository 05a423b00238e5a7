using Broker.Client.Security;

namespace Broker.Client.SchemaRegistry;

/// <summary>How a <see cref="SchemaRegistryClient"/> connects, retries and caches. Immutable.</summary>
public sealed record SchemaRegistryOptions
{
    /// <summary>
    /// The <c>http</c> or <c>https</c> URLs of one registry. The client stays with a URL until it fails. A URL may have
    /// a path, and <c>user:password@</c> for basic authentication.
    /// </summary>
    public IReadOnlyList<Uri> Urls { get; init; } = [];

    /// <summary>The limit for one request to one URL. Default 10 s.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a call is retried. Every URL is tried at least once. Default 30 s.</summary>
    public TimeSpan RetryTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The user for basic authentication. It replaces one in a URL.</summary>
    public string? Username { get; init; }

    /// <summary>The password of <see cref="Username"/>.</summary>
    public string? Password { get; init; }

    /// <summary>Returns a bearer token. It is called for each request, possibly concurrently.</summary>
    public Func<CancellationToken, Task<string>>? TokenProvider { get; init; }

    /// <summary>
    /// The credentials of a <see cref="ClientOptions"/>, used unless others are set here: a password is sent with basic
    /// authentication, and an OAuth token as a bearer token.
    /// </summary>
    public SaslOptions? Sasl { get; init; }

    /// <summary>Certificates for <c>https</c> URLs. Default: the operating system's CAs.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>The entries in each cache of the client and its serdes. Default 1,000.</summary>
    public int CacheCapacity { get; init; } = 1000;

    /// <summary>How long serdes use a subject's latest version before they look again. Default 1 min.</summary>
    public TimeSpan LatestCacheTime { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Sends the requests, for a proxy or a test. It replaces <see cref="Tls"/> and is not disposed.</summary>
    public HttpMessageHandler? Handler { get; init; }

    /// <summary>The clock for timeouts, retries and caches.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Omits the credentials.</summary>
    public override string ToString() =>
        $"SchemaRegistryOptions {{ Urls = {string.Join(',', Urls.Select(WithoutCredentials))} }}";

    internal static SchemaRegistryOptions For(string urls) => new()
    {
        Urls =
        [
            .. urls.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(url => Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) ? parsed : throw InvalidUrl()),
        ],
    };

    internal static string WithoutCredentials(Uri url) => url.IsAbsoluteUri
        ? url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/')
        : url.OriginalString;

    internal SchemaRegistryOptions Validated()
    {
        if (Urls.Count == 0 || Urls.Any(url => url is not { IsAbsoluteUri: true, Scheme: "http" or "https" }))
            throw InvalidUrl();
        if ((Username is null) != (Password is null))
            throw new ArgumentException("basic authentication needs both Username and Password");
        if (Username is not null && TokenProvider is not null)
            throw new ArgumentException("set either Username or TokenProvider, not both");
        Sasl?.Validate();
        ArgumentOutOfRangeException.ThrowIfLessThan(RequestTimeout, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(RequestTimeout, TimeSpan.FromHours(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(RetryTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(LatestCacheTime, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(CacheCapacity, 1);
        return this;
    }

    // A URL may hold a password, so the message does not repeat it.
    private static ArgumentException InvalidUrl() =>
        new("the schema registry needs http or https URLs, such as http://localhost:8081");
}
