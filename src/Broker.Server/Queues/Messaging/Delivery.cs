using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging;

internal enum DeliveryStage
{
    /// <summary>Taken from the source, and not sent yet.</summary>
    Fetched,

    /// <summary>The client has it, and owes an outcome.</summary>
    Sent,

    /// <summary>Its outcome awaits the end of a transaction.</summary>
    Enlisted,

    /// <summary>Its outcome is final, and may still be in flight.</summary>
    Decided,
}

/// <summary>
/// A message that was taken for a client, until its outcome is applied. It does not keep the bytes. An adapter sets
/// only <see cref="Tag"/> and <see cref="NeedsConfirmation"/>.
/// </summary>
internal sealed class Delivery(Receipt receipt)
{
    /// <summary>Its approximate memory, including the tables that hold it.</summary>
    public const int Cost = 256;

    /// <summary>Its number in the client's protocol.</summary>
    public long Tag { get; set; }

    /// <summary>The client keeps it until the broker confirms its outcome, and so also after a rollback.</summary>
    public bool NeedsConfirmation { get; set; }

    public Receipt Receipt { get; set; } = receipt;

    /// <summary>The deliveries before this one.</summary>
    public int Failures { get; set; }

    public DeliveryStage Stage { get; set; }

    /// <summary>Its place among its consumer's deliveries, from 1; or 0 if it was not sent.</summary>
    public long Sequence { get; set; }

    public bool WasSent => Sequence > 0;

    /// <summary>Whether the client or one of its transactions holds it.</summary>
    public bool IsOutstanding => Stage is DeliveryStage.Sent or DeliveryStage.Enlisted;

    public Settlement? Outcome { get; set; }

    /// <summary>Its lock was lost, and the consumer has received the same record again. Any thread sets it.</summary>
    public bool IsSuperseded
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }
}
