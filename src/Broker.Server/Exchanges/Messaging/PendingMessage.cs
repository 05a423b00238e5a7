using Broker.Metadata.Fields;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Routing;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>A published message, until each of its copies is written or has failed.</summary>
/// <param name="headers">For routing, so including <c>BCC</c>.</param>
internal sealed class PendingMessage(BasicMessage message, FieldTable headers, OutgoingRecord record, bool isMandatory)
{
    /// <summary>The memory that each copy adds.</summary>
    public const int CopyCost = 64;

    /// <summary>A larger message also counts in <see cref="MessageFlow.LargeMessages"/>.</summary>
    public const int MaxSmallBytes = 16 << 10;

    public BasicMessage Message => message;

    public FieldTable Headers => headers;

    public bool IsMandatory => isMandatory;

    /// <summary>Its approximate memory.</summary>
    public int Size { get; } = 256 + message.Body.Length + message.Properties.Length
        + record.Headers!.Sum(static each => 64 + each.Key.Length + (each.Value?.Length ?? 0));

    public bool IsLarge => message.Body.Length + message.Properties.Length > MaxSmallBytes;

    /// <summary>Its sequence number among those that await a confirm; null without confirms.</summary>
    public LinkedListNode<ulong>? Confirm { get; set; }

    public int CopiesLeft { get; set; }

    /// <summary>The number of its targets, without those that were deleted before they had stored it.</summary>
    public int Targets { get; set; }

    public bool IsRefused { get; set; }

    public OutgoingRecord RecordFor(Destination target) =>
        BasicRecord.For(target, record, message.RoutingKey, headers, isMandatory);
}
