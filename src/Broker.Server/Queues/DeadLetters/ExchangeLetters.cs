namespace Broker.Server.Queues.DeadLetters;

/// <summary>A record batch of dead letters on its way to a queue's dead-letter exchange.</summary>
/// <param name="Queue">The id of the queue's declaration.</param>
/// <param name="Reason">Null if each record has its own in a header.</param>
internal sealed record ExchangeLetters(Guid Queue, byte[] Batch, string? Reason = null)
{
    public const string Rejected = "rejected";
    public const string Overflow = "overflow";
    public const string DeliveryLimit = "delivery-limit";

    /// <summary>The queue's end offset, before any of the letters is written.</summary>
    public long End { get; init; }
}
