using Broker.Model;

namespace Broker.Server.Routing.Schemas;

/// <summary>The schema registry's replicated log, from any broker. Failures are results. Thread-safe.</summary>
internal interface ISchemaLog
{
    /// <summary>Changes with a restore or a recovery, after which the end of the log may be missing.</summary>
    ClusterId Cluster { get; }

    /// <summary>The restores and recoveries so far. After one, all of the log may be missing.</summary>
    int Recoveries { get; }

    /// <summary>One attempt to find the end offset of all records committed before the call; 0 without a log.</summary>
    Task<(long End, RouteError? Error)> FindEndAsync();

    /// <summary>Reads committed records, and waits some seconds if there are none.</summary>
    Task<(FetchResult Page, long Next)> ReadAsync(long offset, CancellationToken stop);

    /// <summary>One attempt to append all records or none. Creates the log if it is missing.</summary>
    /// <returns>Null once they are committed; OFFSET_OUT_OF_RANGE if the log ends at another offset.</returns>
    Task<RouteError?> AppendAsync(long expectedEnd, IReadOnlyList<(byte[] Key, byte[]? Value)> records);
}
