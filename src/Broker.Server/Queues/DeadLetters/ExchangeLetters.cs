namespace Broker.Server.Queues.DeadLetters;

/// <summary>Dead letters on their way to a queue's dead-letter exchange.</summary>
/// <param name="Queue">The id of the queue's declaration.</param>
/// <param name="Batches">Record batches. Without a reason, each record has its own in a header.</param>
/// <param name="Retries">Receives the cause of each failed attempt, and returns whether to make another.</param>
internal sealed record ExchangeLetters(
    Guid Queue, IReadOnlyList<(byte[] Batch, string? Reason)> Batches, Func<string, bool> Retries)
{
    public const string Rejected = "rejected";
    public const string Expired = "expired";
    public const string Overflow = "overflow";
    public const string DeliveryLimit = "delivery-limit";
}
