using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Protocol.Admin.Connections;

namespace Broker.Server.Monitoring.Connections;

/// <summary>A connection as its broker reports it. The names are those of the peer call and of an HTTP route.</summary>
/// <param name="Principal">Null until the client has authenticated.</param>
/// <param name="ClientId">The client id of the latest request.</param>
/// <param name="Software">The name and version of the client library, if it sent them.</param>
internal sealed record ConnectionSummary(
    string Listener,
    string Address,
    string? Principal,
    string? ClientId,
    string? Software,
    [property: JsonPropertyOrder(1)] int RequestsInFlight)
{
    private const int MaxTextLength = 256;

    /// <summary>Counts from 1 in each run of the broker.</summary>
    [JsonRequired]
    [JsonPropertyOrder(-1)]
    public long Id { get; init; }

    [JsonRequired]
    public long AgeMs { get; init; }

    /// <summary>The time since the latest request or response.</summary>
    [JsonRequired]
    public long IdleMs { get; init; }

    [JsonIgnore]
    public string Protocol { get; init; } = ConnectionDescription.Kafka;

    [JsonIgnore]
    public string? VirtualHost { get; init; }

    [JsonIgnore]
    public long ConnectedAt { get; init; }

    /// <summary>Whether a broker has opened it to work for a client of another protocol.</summary>
    [JsonIgnore]
    public bool IsTunnel { get; init; }

    /// <summary>The credential with which the client logged in, if it used a password.</summary>
    [JsonIgnore]
    public ScramCredential? Credential { get; init; }

    /// <summary>Limits text that a client chooses, without splitting a surrogate pair.</summary>
    public static string? Shorten(string? text) => text is { Length: > MaxTextLength }
        ? text[..(char.IsHighSurrogate(text[MaxTextLength - 1]) ? MaxTextLength - 1 : MaxTextLength)]
        : text;

    public static string? SoftwareOf(string? name, string? version) =>
        name is null ? null : Shorten($"{name} {version}".TrimEnd());

    public bool Contains(string search) => ((string?[])[Listener, Address, Principal, ClientId, Software, VirtualHost])
        .Any(text => text?.Contains(search, StringComparison.OrdinalIgnoreCase) == true);
}

/// <summary>One page of a broker's Kafka connections, oldest first.</summary>
/// <param name="Total">The number of matches on all pages.</param>
internal sealed record ConnectionReport(ConnectionSummary[] Connections, int Total, bool HasMore);

/// <param name="After">The id of the previous page's last connection, or 0.</param>
internal sealed record ConnectionQuery(string Search, long After, int Limit);
