namespace Broker.Server.Monitoring.Connections;

/// <summary>A client connection of any protocol, as operators see it. All members are thread-safe.</summary>
internal interface IOpenConnection
{
    /// <summary>The exclusive or temporary queues that are deleted when it ends.</summary>
    int ExclusiveQueues => 0;

    /// <summary>The timestamp of the client's latest request or frame.</summary>
    long LastActive { get; }

    /// <summary>The registry sets its id, age and idle time.</summary>
    ConnectionSummary Describe();

    /// <summary>Takes no more requests, and closes it after the work in flight, or that work's timeout.</summary>
    void Close();
}
