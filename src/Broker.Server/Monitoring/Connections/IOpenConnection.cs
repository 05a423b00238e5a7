namespace Broker.Server.Monitoring.Connections;

/// <summary>A client connection of any protocol, as operators see it. All members are thread-safe.</summary>
internal interface IOpenConnection
{
    /// <summary>Those that end with it.</summary>
    int ExclusiveQueues => 0;

    /// <summary>The registry sets its id and age.</summary>
    ConnectionSummary Describe();

    /// <summary>Closes it after the responses to the work in flight.</summary>
    void Close();

    /// <summary>Closes its socket at once.</summary>
    void Abort();
}
