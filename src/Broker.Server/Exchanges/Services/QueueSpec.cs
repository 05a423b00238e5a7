using Broker.Metadata.Fields;

namespace Broker.Server.Exchanges.Services;

/// <summary>The fields of a <c>queue.declare</c>.</summary>
/// <param name="Name">Empty for a name that the broker generates.</param>
internal sealed record QueueSpec(
    string Name, bool IsDurable, bool IsExclusive = false, bool IsAutoDelete = false, FieldTable Arguments = default)
{
    /// <summary>Only an admin operation sets it.</summary>
    public FieldTable Policy { get; init; }

    public bool IsInMemory => IsExclusive || (!IsDurable && (IsAutoDelete || Name == ""));
}
