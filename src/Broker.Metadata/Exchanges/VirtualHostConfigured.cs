using System.Text;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>Changes the settings of a virtual host. A null setting keeps its value.</summary>
/// <param name="DefaultQueueType">
/// Of the later queues that are declared without one. It decides which policies match, and which arguments are valid.
/// </param>
[MessagePackObject]
internal sealed record VirtualHostConfigured(
    [property: Key(0)] string VirtualHost,
    [property: Key(1)] string? DefaultQueueType,
    [property: Key(2)] string? Description = null,
    [property: Key(3)] string[]? Tags = null) : TopologyRecord
{
    private const int MaxDescriptionBytes = 4096;
    private const int MaxTags = 64;

    /// <summary>The settings of a new virtual host.</summary>
    public static VirtualHostConfigured DefaultsOf(string host) => new(host, DeclarationRules.Classic, "", []);

    public VirtualHostConfigured Over(VirtualHostConfigured current) => new(
        VirtualHost, DefaultQueueType ?? current.DefaultQueueType, Description ?? current.Description,
        Tags ?? current.Tags);

    public bool Changes(VirtualHostConfigured current) => Over(current) != current;

    public bool Equals(VirtualHostConfigured? other) => other is not null
        && (VirtualHost, DefaultQueueType, Description, Tags?.Length)
            == (other.VirtualHost, other.DefaultQueueType, other.Description, other.Tags?.Length)
        && Tags.SequenceEqual(other.Tags);

    public override int GetHashCode() => VirtualHost.Length;

    /// <summary>Also creates the virtual host if it is missing, so that no queue is declared in between.</summary>
    public Plan PlanFor(ClusterImage image)
    {
        if (FindProblem() is { } problem)
            return Plan.Refuse(RefusalReason.InvalidRequest, problem);
        Plan host = TopologyPlanner.Change(image, new VirtualHostDeclaration(VirtualHost));
        if (host.Refusal is not null || TopologyPlanner.IsDone(image.Topology, this))
            return host;
        return Plan.Of([.. host.Records, this]);
    }

    private static bool IsTag(string? text) =>
        text is not null && Encoding.UTF8.GetByteCount(text) <= TopologyNames.MaxBytes;

    private string? FindProblem() =>
        DefaultQueueType is not (null or DeclarationRules.Classic or DeclarationRules.Quorum)
            ? $"unsupported default queue type '{DefaultQueueType}'; use classic or quorum"
        : Encoding.UTF8.GetByteCount(Description ?? "") > MaxDescriptionBytes
            ? $"a vhost's description has at most {MaxDescriptionBytes} bytes"
        : Tags is not null && (Tags.Length > MaxTags || !Array.TrueForAll(Tags, IsTag))
            ? $"a vhost has at most {MaxTags} tags, each a string of at most {TopologyNames.MaxBytes} bytes"
        : null;
}
