namespace Broker.Protocol.Admin.Exchanges;

/// <summary>A namespace for exchanges and queues.</summary>
public sealed record VirtualHostDefinition(string Name)
{
    /// <summary>Always exists.</summary>
    public const string DefaultName = "/";

    /// <summary>The start of its names in topics, ACLs and team limits. Set by the broker.</summary>
    public string? Prefix { get; init; }
}
