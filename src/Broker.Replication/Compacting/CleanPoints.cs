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
    private static readonly PeerMethod Method = PeerMethods.GetCleanPoints;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly PeerMesh _mesh;

    public CleanPoints(PeerMesh mesh, Func<PartitionId, Replica?> find)
    {
        _mesh = mesh;
        mesh.Handle(Method, (_, body, token) => AnswerAsync(find(PartitionMessage.Read(body)), token));
    }

    /// <summary>Returns zero if no leader can provide a clean point now.</summary>
    public async Task<LogIndex> FindAsync(Replica replica, CancellationToken token)
    {
        BrokerId leader = replica.Status.Leader;
        if (leader == _mesh.Self.Broker)
            return await replica.CleanPointAsync(token);
        if (leader == BrokerId.None)
            return LogIndex.Zero;

        PeerReply reply = await _mesh.CallAsync(
            leader, Method, PartitionMessage.Write(replica.Id), Patience, token);
        return reply.Status == PeerCallStatus.Ok && reply.Body.Length == sizeof(long)
            ? new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(reply.Body.Span))
            : LogIndex.Zero;
    }

    private static async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Replica? replica, CancellationToken token)
    {
        if (replica is null)
            return default;
        LogIndex point = await replica.CleanPointAsync(token);
        byte[] answer = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(answer, point.Value);
        return answer;
    }
}
