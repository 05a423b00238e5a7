using System.Text.Json.Nodes;

namespace Broker.Workflows.Deployment.Preparing;

/// <summary>What one run of <c>broker deploy prepare</c> requests. Everything else stays as it is.</summary>
/// <param name="Hosts">Those that the cluster lacks are added.</param>
internal sealed record ClusterChange(HostNames[] Hosts)
{
    /// <summary>The host whose broker id goes to the only entry of <see cref="Hosts"/>.</summary>
    public string? Replaced { get; init; }

    /// <summary>By host name.</summary>
    public Dictionary<string, string> Racks { get; init; } = [];

    /// <summary>For every host.</summary>
    public Dictionary<string, JsonNode> Settings { get; init; } = [];

    public bool Renews { get; init; }

    /// <summary>A step of a change of the CA.</summary>
    public AuthorityStep? AuthorityStep { get; init; }

    public TimeSpan Validity { get; init; } = TimeSpan.FromDays(365);
}
