using Broker.Model;
using Broker.Protocol.Messages;

namespace Broker.Client.Connections;

/// <summary>How another cluster relates to the one that a client uses.</summary>
internal enum Kinship
{
    /// <summary>It has other data.</summary>
    Unrelated,

    /// <summary>It was recovered or restored from the client's cluster, and has replaced it.</summary>
    Successor,

    /// <summary>It has the same data, but is a predecessor or runs beside it. Records written there are lost.</summary>
    Copy,
}

/// <summary>Where a cluster's data comes from, as its metadata reports (docs/design/disaster-recovery.md).</summary>
/// <param name="Lineage">Null for Apache Kafka, like <paramref name="Origin"/>.</param>
/// <param name="Site">Null unless the cluster is one of several sites.</param>
internal sealed record Ancestry(string? Cluster, string? Lineage, string? Origin, int Generation, string? Site)
{
    private ClusterId Id => Cluster is not null && ClusterId.TryParse(Cluster, out ClusterId id) ? id : default;

    private string? Root => Id.IsEmpty ? Cluster : $"{Id.Root()}";

    public static Ancestry Of(MetadataResponse response) =>
        new(response.ClusterId, response.Lineage, response.Origin, response.Generation, response.Site);

    /// <param name="sharesTopics">The other cluster has a topic id of this one.</param>
    public Kinship Relate(Ancestry other, bool sharesTopics)
    {
        if (Root == other.Root)
            return other.Id.Supersedes(Id) ? Kinship.Successor : Kinship.Copy;
        if ((Lineage ?? Root) == (other.Lineage ?? other.Root))
            return other.Generation > Generation ? Kinship.Successor : Kinship.Copy;
        return sharesTopics || (Origin ?? Root) == (other.Origin ?? other.Root) ? Kinship.Copy : Kinship.Unrelated;
    }
}
