namespace Broker.Client;

/// <summary>What a queue consumer does with a locked record. The values are those of the protocol.</summary>
public enum AckType
{
    /// <summary>The record was processed.</summary>
    Accept = 1,

    /// <summary>Deliver it again after the group's retry backoff, up to its delivery limit.</summary>
    Release = 2,

    /// <summary>Do not deliver it again. It goes to the group's dead-letter topic, if there is one.</summary>
    Reject = 3,

    /// <summary>Restart the lock's timeout.</summary>
    Renew = 4,
}
