using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Fetches a partition's clean point, the index up to which it may be compacted, from the leader, and serves it for the
/// partitions that this broker leads. Any thread.
/// </summary>
/// <remarks>
/// The clean point only saves slightly lagging replicas from installing a snapshot. Safety does not depend on it: each
/// replica compacts only entries that it knows to be committed and has checkpointed, so no record is lost or
/// resurrected. It is therefore neither persisted nor replicated, and requesting it wakes no group.
/// </remarks>
internal sealed class CleanPoints
{
    /// <summary>The response is a little-endian index, or empty if the broker has no such replica.</summary>
    public static readonly PeerCall<PartitionId, LogIndex?> Call = new(
        PeerMethods.GetCleanPoints, PartitionMessage.Codec, new(Encode, Decode));

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly PeerMesh _mesh;

    public CleanPoints(PeerMesh mesh, Func<PartitionId, Replica?> find)
    {
        _mesh = mesh;
        mesh.Serve(Call, async (_, id, token) => find(id) is { } replica ? await replica.CleanPointAsync(token) : null);
    }

    /// <summary>Returns zero if no leader can provide a clean point now.</summary>
    public async Task<LogIndex> FindAsync(Replica replica, CancellationToken token)
    {
        BrokerId leader = replica.Status.Leader;
        if (leader == _mesh.Self.Broker)
            return await replica.CleanPointAsync(token);
        if (leader == BrokerId.None)
            return LogIndex.Zero;

        return (await _mesh.SendAsync(leader, Call, replica.Id, Patience, token)).Value ?? LogIndex.Zero;
    }

    private static ReadOnlyMemory<byte> Encode(LogIndex? point)
    {
        if (point is not { } index)
            return default;
        byte[] body = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(body, index.Value);
        return body;
    }

    private static LogIndex? Decode(ReadOnlyMemory<byte> body) =>
        body.IsEmpty ? null : new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(body.Span));
}
