namespace Broker.Client.Queues;

/// <summary>Which jobs of a queue go to one consumer at a time, in order (<c>share.ordering</c>).</summary>
public enum QueueOrdering
{
    /// <summary>Any jobs can be in progress at the same time.</summary>
    None,

    /// <summary>The jobs with the same group id, which <c>WithGroupId</c> sets.</summary>
    Group,

    /// <summary>The jobs with the same key.</summary>
    Key,

    /// <summary>All jobs of a partition.</summary>
    Partition,
}
