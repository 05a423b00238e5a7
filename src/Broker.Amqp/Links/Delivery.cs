using Broker.Server.Routing;

namespace Broker.Amqp.Links;

/// <summary>A message that was taken for a client, until its outcome is applied. It does not keep the bytes.</summary>
/// <param name="failures">The deliveries before this one.</param>
internal sealed class Delivery(OutgoingLink link, Receipt receipt, int failures)
{
    /// <summary>Its approximate memory, including the tables that hold it.</summary>
    public const int Cost = 256;

    public OutgoingLink Link => link;

    public Receipt Receipt { get; set; } = receipt;

    public int Failures => failures;

    public uint Id { get; set; }

    public bool WasSent { get; set; }

    /// <summary>The client has forgotten it, or never saw it, and expects no disposition.</summary>
    public bool IsSettled { get; set; }

    /// <summary>Its lock was lost, and the link has received the same record again.</summary>
    public bool IsSuperseded { get; set; }

    public Settlement? Outcome { get; set; }

    /// <summary>Whether the outcome awaits the end of a transaction.</summary>
    public bool IsEnlisted { get; set; }
}
