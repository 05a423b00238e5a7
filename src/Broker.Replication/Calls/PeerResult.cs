namespace Broker.Replication;

/// <summary>The outcome of a <see cref="PeerCall{TRequest, TResponse}"/>.</summary>
/// <param name="Value">The response if the status is Ok, and otherwise the type's default.</param>
internal readonly record struct PeerResult<T>(PeerCallStatus Status, T? Value = default)
{
    public bool IsOk => Status == PeerCallStatus.Ok;
}
