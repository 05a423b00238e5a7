namespace Broker.Model.Balancing;

/// <summary>Whether the planner may place replicas on a broker.</summary>
internal enum BrokerUse
{
    /// <summary>Takes replicas and leaderships.</summary>
    Active,

    /// <summary>Keeps its replicas and gets no more, for example during a restart or in maintenance.</summary>
    Unavailable,

    /// <summary>Its replicas are to be replaced, so they do not count towards a partition's racks.</summary>
    Leaving,
}
