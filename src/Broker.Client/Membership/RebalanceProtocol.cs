namespace Broker.Client;

/// <summary>The protocol by which a consumer takes part in its group.</summary>
public enum RebalanceProtocol
{
    /// <summary>The consumer protocol if the cluster, the group and the assignor allow it; otherwise classic.</summary>
    Auto,

    /// <summary>KIP-848: the coordinator assigns partitions, incrementally.</summary>
    Consumer,

    /// <summary>One member computes the assignment for all.</summary>
    Classic,
}
