namespace Broker.Protocol.Admin.Exchanges;

/// <summary>The lists of a <see cref="TopologyDefinitions"/> besides its virtual hosts.</summary>
[Flags]
internal enum DefinitionKinds
{
    None = 0,
    Exchanges = 1,
    Queues = 2,
    Bindings = 4,
    Policies = 8,
    All = Exchanges | Queues | Bindings | Policies,
}

/// <summary>The part of a listing that an HTTP route needs. A name applies within the request's virtual host.</summary>
/// <param name="Name">Of an exchange, a queue, a policy, or the destination of a binding. Null for all.</param>
/// <param name="Source">The exchange of a binding. Null for all.</param>
internal sealed record DefinitionFilter(DefinitionKinds Kinds, string? Name = null, string? Source = null);
