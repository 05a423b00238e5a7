using Broker.Model;
using MessagePack;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>
/// Gives a queue or exchange the current definitions of the named policies. The metadata leader matches the patterns,
/// so applying the log runs no user's regular expression.
/// </summary>
/// <param name="Queue">Empty for an exchange.</param>
[MessagePackObject]
internal sealed record PoliciesApplied(
    [property: Key(0)] string VirtualHost,
    [property: Key(1)] string Name,
    [property: Key(2)] TopicId Queue,
    [property: Key(3)] string? Policy,
    [property: Key(4)] string? OperatorPolicy) : TopologyRecord
{
    public static PoliciesApplied To(QueueDeclaration queue) =>
        new(queue.VirtualHost, queue.Name, queue.Id, queue.Applied?.Policy?.Name, queue.Applied?.Operator?.Name);

    public static PoliciesApplied To(ExchangeDeclaration exchange) => new(
        exchange.VirtualHost, exchange.Name, TopicId.Empty, exchange.Applied?.Policy?.Name,
        exchange.Applied?.Operator?.Name);
}
