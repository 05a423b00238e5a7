using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging;

/// <summary>What a consumer receives.</summary>
/// <param name="Group">The share group; for a queue, its name. Null reads the topic from its current end.</param>
internal sealed record ConsumerSpec(Destination Destination, string? Group)
{
    /// <summary>Shows the group's unfinished messages, and takes none.</summary>
    public bool Browses { get; init; }

    /// <summary>With locks: a JMS selector. Messages that do not match it stay for other consumers.</summary>
    public string? Selector { get; init; }

    /// <summary>Accepts each message once it is sent, for a client that does not acknowledge.</summary>
    public bool AutoAccepts { get; init; }

    /// <summary>With locks: it is refused while the group has another consumer, and then keeps others out.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>With locks: the client handles messages in order, so it may hold several of an ordered group.</summary>
    public bool IsSequential { get; init; } = true;

    /// <summary>With locks: it takes messages only on request, and does not count as a consumer.</summary>
    public bool IsPassive { get; init; }

    /// <summary>With locks: it gets messages only while no consumer with a higher priority has credit.</summary>
    public int Priority { get; init; }

    /// <summary>It counts as a consumer after a change of leader or lane, even while it has no credit.</summary>
    public bool StaysAttached { get; init; }

    /// <summary>The consumer timeout if the queue's rules have none. Zero is no limit.</summary>
    public TimeSpan DefaultTimeout { get; init; }

    public bool TakesLocks => Group is not null && !Browses;
}
