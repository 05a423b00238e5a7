using Broker.Model;

namespace Broker.Server.Transactions;

/// <summary>Delays EndTxn requests on this broker while a backup takes its cut. Thread-safe.</summary>
internal sealed class CommitPause
{
    private volatile Task _until = Task.CompletedTask;

    /// <summary>Completes when the pause ends; null if there is none.</summary>
    public Task? Pending => _until is { IsCompleted: false } until ? until : null;

    /// <param name="end">Must complete successfully within a bounded time.</param>
    public void Until(Task end) => _until = end;
}

/// <param name="Commits">The commits that a coordinator has begun. Comparable within one term.</param>
/// <param name="IsDrained">Every one of them has failed or has all its markers.</param>
/// <param name="End">The high watermark of the coordinator's log.</param>
internal readonly record struct CommitCount(Term Term, long Commits, bool IsDrained, Offset End);
