namespace Broker.Server.Configuration;

/// <summary>The limits of the HTTP API and the web console.</summary>
public sealed record HttpApiOptions
{
    /// <summary>Comma-separated hosts that requests may name, besides the broker's own; <c>*</c> for any.</summary>
    public string AllowedHosts { get; init; } = "";

    /// <summary>The largest request body, in bytes.</summary>
    public int MaxRequestBytes { get; init; } = 8 << 20;

    /// <summary>The most requests in progress, apart from those that wait for records.</summary>
    public int MaxConcurrentRequests { get; init; } = 256;

    /// <summary>The most long polls and live tails.</summary>
    internal int MaxWaitingRequests { get; init; } = 10_000;

    internal int MaxWaitingRequestsPerUser { get; init; } = 5_000;

    internal bool ServesRabbitMq { get; init; }

    /// <summary>Null if the console has no single sign-on.</summary>
    internal OidcOptions? Oidc { get; init; }
}
