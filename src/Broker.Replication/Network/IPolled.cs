namespace Broker.Replication;

/// <summary>The owner of a descriptor that the <see cref="SocketPoller"/> watches.</summary>
internal interface IPolled
{
    /// <summary>Called for each event of the descriptor. Must not block.</summary>
    void Notify(bool isReadable, bool isWritable, bool hasEnded);
}
