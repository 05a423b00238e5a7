using Broker.Metadata;
using Broker.Server.Budgets;
using Broker.Server.Controller;

namespace Broker.Server.Services.Listings;

/// <summary>What the size of a response depends on.</summary>
internal enum Listed
{
    /// <summary>Any state of the cluster. This is the default for a response that is not classified.</summary>
    Cluster,

    /// <summary>It is no listing: its size is fixed, follows from its request, or has a budget of its own.</summary>
    Nothing,

    /// <summary>The numbers in its request, and the parts that its handler adds to the <see cref="Listing"/>.</summary>
    Parts,
    Partitions,
    Groups,
    Transactions,
    Producers,
    Access,
}

/// <summary>Estimates that a listing takes as much memory as all the state that it could list. Thread-safe.</summary>
internal sealed class ListingSizes(IClusterView cluster, StateBudgets budgets)
{
    /// <summary>One listed partition or topic, as objects and encoded.</summary>
    public const int PartitionBytes = 320;

    /// <summary>An operation or a route may also return a page of messages, or the brokers' reports.</summary>
    public const int MinOperationBytes = 2 << 20;

    public long OfOperation => Math.Max(Of(Listed.Cluster), MinOperationBytes);

    public long Of(Listed listed)
    {
        ClusterImage image = cluster.Image;
        return listed switch
        {
            Listed.Nothing or Listed.Parts => 0,
            Listed.Partitions => PartitionBytes * ((long)image.Totals.Partitions + image.Topics.Count),
            Listed.Groups => budgets.Groups.Used + budgets.Members.Used,
            Listed.Transactions => budgets.TransactionalIds.Used + budgets.OpenTransactions.Used,
            Listed.Producers => budgets.Producers.Used,
            Listed.Access => budgets.Access.Used,
            _ => image.Totals.Bytes + image.Topology.Bytes + Of(Listed.Groups) + Of(Listed.Access),
        };
    }
}
