namespace Broker.Protocol.Admin;

/// <summary>The names of a queue or share group.</summary>
/// <param name="Id">
/// The name that the other queue operations take. For a replicated queue, it is that of its topic and share group.
/// </param>
public sealed record QueueName(string Id)
{
    /// <summary>The name with which it was declared; null unless it was declared in a virtual host.</summary>
    public string? Name { get; init; }

    public string? VirtualHost { get; init; }

    /// <summary>The broker that holds a transient queue; null for a replicated one.</summary>
    public int? Owner { get; init; }

    /// <summary>If a lookup has found nothing: up to ten virtual hosts that have a queue of that name.</summary>
    public IReadOnlyList<string>? OtherVirtualHosts { get; init; }
}
