namespace Broker.Server.Partitions;

/// <summary>Delays one kind of work on this broker while a backup takes its cut. Thread-safe.</summary>
internal sealed class BackupPause
{
    private volatile Task _until = Task.CompletedTask;

    /// <summary>Completes when the pause ends; null if there is none.</summary>
    public Task? Pending => _until is { IsCompleted: false } until ? until : null;

    /// <param name="end">Must complete successfully within a bounded time.</param>
    public void Until(Task end) => _until = end;
}
