using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.MetadataQuorum;

/// <summary>The metadata quorum's injected dependencies. <see cref="Random"/> must not be shared.</summary>
internal sealed record QuorumEnvironment(
    IMetadataPeerChannel Channel, IFileSystem Files, TimeProvider Time, Random Random, ILoggerFactory Loggers)
{
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>For periodic work, which needs no exact timer. Default: <see cref="Time"/>.</summary>
    public TimeProvider Ticks { get => field ?? Time; init; }

    /// <summary>Resumes an await on the thread that sees the event of a stream or a tick.</summary>
    public SynchronizationContext? NetworkContext { get; init; }

    internal ILogger Log { get; } = Loggers.CreateLogger("Broker.MetadataQuorum");

    internal Task<Exception> Failed => _failed.Task;

    /// <summary>Starts an async method or a timer that never blocks, and so needs no pool thread.</summary>
    internal T StartOnNetwork<T>(Func<T> start)
    {
        SynchronizationContext? outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(NetworkContext);
        try
        {
            return start();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outer);
        }
    }

    internal void Fail(Exception reason)
    {
        if (_failed.TrySetResult(reason))
        {
            Log.Failed(reason);
        }
    }
}
