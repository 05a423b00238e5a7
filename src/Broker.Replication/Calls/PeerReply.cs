namespace Broker.Replication;

/// <summary>The response to a call. Only <see cref="PeerCallStatus.Ok"/> comes with a body.</summary>
internal readonly record struct PeerReply(PeerCallStatus Status, ReadOnlyMemory<byte> Body)
{
    public bool IsOk => Status == PeerCallStatus.Ok;
}
