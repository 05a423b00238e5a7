namespace Broker.Client.Hosting;

/// <summary>A handler call, as middleware sees it.</summary>
/// <param name="Group">The group with which the handler was registered.</param>
/// <param name="Handler">The handler's class.</param>
/// <param name="Records">Deserialized. There is one, except for a batch handler.</param>
public sealed record HandlerContext(
    string Group, Type Handler, IReadOnlyList<ConsumedRecord<object?, object?>> Records);
