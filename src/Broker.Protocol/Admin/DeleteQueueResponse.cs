namespace Broker.Protocol.Admin;

/// <param name="WasQueue">False if only a share group was deleted.</param>
internal sealed record DeleteQueueResponse(bool WasQueue)
{
    /// <summary>The queue's dead-letter topic, if it stays because another group may need it.</summary>
    public string? KeptTopic { get; init; }

    /// <summary>Why a topic was kept, and which group has lost its dead-letter topic; otherwise null.</summary>
    public string? Note { get; init; }
}
