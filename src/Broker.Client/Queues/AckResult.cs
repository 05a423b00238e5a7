namespace Broker.Client;

/// <summary>The outcome of an acknowledgement. Unless it is confirmed, the record may be delivered again.</summary>
public enum AckResult
{
    /// <summary>The leader or the connection failed during the request, which may have taken effect.</summary>
    Unknown,

    /// <summary>It took effect. An accept, release or reject survives a failover.</summary>
    Confirmed,

    /// <summary>No effect: the lock had expired, or had ended with its leader or connection.</summary>
    LockLost,

    /// <summary>No effect: it is not authorized, or renewal is disabled. The cause is logged.</summary>
    Refused,
}
