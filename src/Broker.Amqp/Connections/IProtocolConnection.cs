using Broker.Server.Queues.Messaging;

namespace Broker.Amqp.Connections;

/// <summary>The part of a connection that depends on the AMQP version. It runs in the connection's serial.</summary>
internal interface IProtocolConnection
{
    /// <summary>Whether the client has completed the opening exchange.</summary>
    bool IsOpen { get; }

    /// <summary>The connection's name or container id, once it is open.</summary>
    string ClientName { get; }

    /// <summary>The name and version of the client library, if it sent them.</summary>
    string? Software { get; }

    /// <summary>The exclusive or temporary queues that end with the open connection. Any thread may read it.</summary>
    int OwnedQueues { get; }

    /// <summary>Responds to the protocol header, and authenticates the client.</summary>
    Task HandshakeAsync(byte[] header);

    /// <summary>Handles the frames that have been received.</summary>
    void Dispatch();

    void SendHeartbeat();

    /// <summary>Completes once every write and settlement has its outcome.</summary>
    Task StopAsync(ConsumerEnd end);

    /// <summary>Writes the connection's last frame.</summary>
    void WriteClose(AmqpFault? fault);
}
