namespace Broker.Protocol.Records;

/// <summary>When a share group may deliver a record, according to its <see cref="QueueHeaders"/>.</summary>
/// <param name="DeliverAt">The earliest time in Unix milliseconds, or 0.</param>
/// <param name="ExpiresAt">The expiry time in Unix milliseconds, or <see cref="long.MaxValue"/>.</param>
internal readonly record struct DeliveryWindow(long DeliverAt, long ExpiresAt)
{
    /// <summary>The window of a record without a delay or an expiry.</summary>
    public static DeliveryWindow Always => new(0, long.MaxValue);
}
