namespace Broker.Protocol.Admin;

/// <param name="WasQueue">False if only a share group was deleted.</param>
public sealed record DeleteQueueResponse(bool WasQueue)
{
    /// <summary>Why the queue's dead-letter topic was kept, as a sentence; null if none was.</summary>
    public string? Note { get; init; }
}
