using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Asks whoever leads a partition up to where it may be compacted, and answers where this broker leads. Any thread.
/// </summary>
/// <remarks>
/// The answer spares replicas that are a little behind a new beginning: each replica compacts only what it knows to be
/// committed and covers by a checkpoint, and no record is lost or comes back wherever the point lies. So it need not be
/// remembered, and stands in no log: asking wakes no group.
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

    /// <summary>Zero: nobody can say now.</summary>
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
