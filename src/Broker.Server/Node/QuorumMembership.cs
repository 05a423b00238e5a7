using Broker.Metadata;
using Broker.Replication;

namespace Broker.Server.Node;

/// <summary>Lets a voter that lost its metadata log rejoin the quorum while the broker starts.</summary>
internal static class QuorumMembership
{
    /// <summary>After this long a broker serves clients without its vote.</summary>
    public static readonly TimeSpan ServeTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Begins after registration, which proves that no other process owns this broker id. Readiness waits for the
    /// result, so that an operator does not stop the next voter too early.
    /// </summary>
    public static Task RestoreAsync(IMetadataLog log, Task registered, NodeWork work, TimeProvider time)
    {
        if (log is not IRejoiningVoter quorum)
            return Task.CompletedTask;

        var restored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        work.Add(async cancellation =>
        {
            await registered.OrCancelledAsync(cancellation);
            await quorum.RejoinAsync(cancellation);
            restored.SetResult();
            await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellation);
        });
        return registered.IsCompleted ? restored.Task : Task.CompletedTask;
    }
}
