namespace Broker.Server.Queues.Consumers;

/// <summary>How long a partition's leader counts a member as a consumer.</summary>
internal enum ConsumerLifetime
{
    /// <summary>Its id is used for one request, so only its locks outlast that.</summary>
    Request,

    /// <summary>It has no connection, and ends shortly after its last request.</summary>
    Named,

    /// <summary>Until it leaves, or its connection ends.</summary>
    Session,
}

/// <summary>What a partition's leader knows about the member that fetches.</summary>
/// <param name="IsExclusive">It must be the topic's only consumer in its group.</param>
internal readonly record struct ConsumerIdentity(ConsumerLifetime Lifetime, bool IsExclusive = false)
{
    /// <summary>Its request does not keep a later exclusive consumer out.</summary>
    public bool IsPassive { get; init; }

    /// <summary>It gets records only while no consumer with a higher priority can take them.</summary>
    public int Priority { get; init; }
}
