using System.Collections.Immutable;
using Place = (string Host, string Exchange, string? Queue);

namespace Broker.Metadata.Exchanges;

/// <summary>
/// For each exchange, which need not exist: the queues that dead-letter to it, and the exchanges whose alternate it is.
/// A review finds the senders of a changed route here, without looking at the others. Immutable.
/// </summary>
internal sealed record Fallbacks(ImmutableDictionary<Place, ImmutableSortedSet<(bool IsQueue, string Name)>> Senders)
{
    private static readonly ImmutableSortedSet<(bool IsQueue, string Name)> Nobody =
        ImmutableSortedSet.Create<(bool, string)>(Comparer<(bool IsQueue, string Name)>.Create((a, b) =>
            a.IsQueue != b.IsQueue ? b.IsQueue.CompareTo(a.IsQueue) : string.CompareOrdinal(a.Name, b.Name)));

    public static Fallbacks None { get; } = new(ImmutableDictionary<Place, ImmutableSortedSet<(bool, string)>>.Empty);

    /// <param name="queue">For the default exchange: the queue that the senders name in their routing key.</param>
    public IEnumerable<(bool IsQueue, string Name)> To(string host, string exchange, string? queue = null) =>
        Senders.GetValueOrDefault((host, exchange, queue), Nobody);

    /// <summary>Either declaration may be null, for a queue or exchange that is created or deleted.</summary>
    public Fallbacks Replace(TopologyRecord? before, TopologyRecord? after) =>
        ReferenceEquals(before, after) ? this : Set(before, isSender: false).Set(after, isSender: true);

    private Fallbacks Set(TopologyRecord? resource, bool isSender)
    {
        (Place Place, (bool, string) Sender)? entry = resource switch
        {
            QueueDeclaration { Settings: { DeadLetterExchange: { } exchange } settings } queue => (
                (queue.VirtualHost, exchange, exchange == "" ? settings.DeadLetterRoutingKey : null),
                (true, queue.Name)),
            ExchangeDeclaration { Alternate: { } alternate } exchange =>
                ((exchange.VirtualHost, alternate, null), (false, exchange.Name)),
            _ => null,
        };
        if (entry is not var (place, sender))
            return this;
        ImmutableSortedSet<(bool, string)> all = Senders.GetValueOrDefault(place, Nobody);
        all = isSender ? all.Add(sender) : all.Remove(sender);
        return new(all.IsEmpty ? Senders.Remove(place) : Senders.SetItem(place, all));
    }
}
