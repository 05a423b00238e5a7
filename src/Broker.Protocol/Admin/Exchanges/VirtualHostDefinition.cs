namespace Broker.Protocol.Admin.Exchanges;

/// <summary>A namespace for exchanges and queues.</summary>
public sealed record VirtualHostDefinition(string Name)
{
    /// <summary>Always exists.</summary>
    public const string DefaultName = "/";

    /// <summary>The start of its names in topics, ACLs and team limits. Set by the broker.</summary>
    public string? Prefix { get; init; }

    /// <summary>
    /// <c>classic</c> or <c>quorum</c>: the type of a durable queue that is declared without <c>x-queue-type</c>.
    /// A declaration with null keeps the current value.
    /// </summary>
    public string? DefaultQueueType { get; init; }

    /// <summary>Free text of at most 4,096 bytes. A declaration with null keeps the current value.</summary>
    public string? Description { get; init; }

    /// <summary>At most 64 labels of 255 bytes each. Null has the same meaning as in the description.</summary>
    public IReadOnlyList<string>? Tags { get; init; }
}
