using System.Diagnostics.Metrics;
using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>The dependencies of a <see cref="ReplicaHost"/>.</summary>
internal sealed record ReplicaHostEnvironment
{
    public required PeerMesh Mesh { get; init; }

    public required IScheduler Scheduler { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Creates the ticker and the lingers, by default from the shared tick of <see cref="Time"/>.</summary>
    public TimeProvider Ticks { get => field ?? SharedTick.Of(Time); init; }

    /// <summary>Used only in the host's constructor.</summary>
    public required Random Random { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    /// <summary>Creates the meter with the given name.</summary>
    public Func<string, Meter> NewMeter { get; init; } = name => new Meter(name);

    /// <summary>Shared by all logs. The host flushes its vote journal, and the caller disposes it.</summary>
    public required LogResources Storage { get; init; }

    /// <summary>The host starts it in the background, and the caller disposes it.</summary>
    public SharedJournal? SharedJournal { get; init; }

    /// <summary>A directory on the file system that holds all logs.</summary>
    public required string DataRoot { get; init; }

    /// <summary>Detects the loss of unflushed writes. If null, no replica may be relaxed.</summary>
    public PowerMark? Power { get; init; }

    /// <summary>
    /// Called once if a flush fails or an invariant is broken. The process must exit without acknowledging anything
    /// more.
    /// </summary>
    public required Action<Exception> Fatal { get; init; }

    /// <summary>
    /// Called once, on its loop, when an unexpected exception has ended one replica. The caller must stop the replica,
    /// and may start it again. If null, such an exception is <see cref="Fatal"/>. Must not block.
    /// </summary>
    public Action<PartitionId, Exception>? ReplicaFailed { get; init; }

    /// <summary>Whether the state machines can read an entry. Called on any thread, before it is appended.</summary>
    public Func<LogEntry, bool> IsValidPayload { get; init; } = static _ => true;
}
