namespace Broker.Server.Configuration;

/// <summary>The console's registration at the identity provider. A record would print the secret.</summary>
internal sealed class OidcOptions
{
    public required string ClientId { get; init; }

    /// <summary>Null for a public client.</summary>
    public string? ClientSecret { get; init; }

    public required string Scope { get; init; }

    public string? Audience { get; init; }
}
