namespace Broker.Server.Routing.Operations;

/// <summary>The numbers are part of the peer protocol.</summary>
[Flags]
internal enum ConsumerTraits : sbyte
{
    None = 0,

    /// <summary>It must be the group's only consumer of the topic.</summary>
    Exclusive = 1,

    /// <summary>With timed locks: the holder of its next receive has the same prefix.</summary>
    Named = 2,

    /// <summary>With session locks: it handles several records at once, so it gets one per ordered group.</summary>
    Concurrent = 4,

    /// <summary>With session locks: it takes single records on request, and does not count as a consumer.</summary>
    Passive = 8,
}
