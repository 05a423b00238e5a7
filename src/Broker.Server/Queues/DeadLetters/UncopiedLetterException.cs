namespace Broker.Server.Queues.DeadLetters;

/// <summary>The first pending records cannot be copied into dead letters, but later ones may be.</summary>
internal sealed class UncopiedLetterException(string message, long end) : InvalidOperationException(message)
{
    /// <summary>The offset after those records.</summary>
    public long End => end;
}
