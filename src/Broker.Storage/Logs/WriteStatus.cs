namespace Broker.Storage;

/// <summary>The status of a round of writes.</summary>
internal enum WriteStatus
{
    Ok,

    /// <summary>The disk is full. The next round retries the entries after the outcome's last index.</summary>
    Full,

    /// <summary>Another I/O error. The remaining entries are retried, as with Full.</summary>
    Failed,
}
