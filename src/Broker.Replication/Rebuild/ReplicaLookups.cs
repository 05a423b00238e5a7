using System.Buffers;
using Broker.Model;
using Broker.Storage;
using MessagePack;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Fetches committed facts that a replica cannot get from its log: its state after the checkpoint was lost, and the log
/// start while its disk is too full to catch up. Older brokers refuse both calls, and the replica waits. Any thread.
/// </summary>
internal sealed class ReplicaLookups
{
    private const int ConcurrentCalls = 4;

    private static readonly PeerMethod State = PeerMethods.ReplicaState;
    private static readonly PeerMethod LogStart = PeerMethods.LogStart;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    private readonly PeerMesh _mesh;
    private readonly Func<PartitionId, Replica?> _find;
    private readonly ILogger _log;
    private readonly Turns _turns = new(ConcurrentCalls);

    public ReplicaLookups(PeerMesh mesh, Func<PartitionId, Replica?> find, ILogger log)
    {
        (_mesh, _find, _log) = (mesh, find, log);
        mesh.Handle(State, (_, body, token) => ServeStateAsync(body, token));
        mesh.Handle(LogStart, (_, body, _) => ValueTask.FromResult(ServeLogStart(body)));
    }

    /// <summary>Tries the peers in order, and then calls <see cref="LostState.Fetched"/> on the owner.</summary>
    public async Task FetchStateAsync(GroupOwner owner, IReadOnlyList<BrokerId> peers)
    {
        PartitionLog log = owner.Log.Log;
        LogIndex needed = log.SendableIndex - 1;
        byte[] request = WriteStateRequest(owner.Id, needed, log.TermOf(needed) ?? Term.Zero);
        LogCheckpoint? state = null;
        foreach (BrokerId peer in peers)
        {
            // Replay needs every entry after the state. A peer that is ahead of this log can be elected instead.
            if (LogBase.TryRead(await CallAsync(peer, State, request), out LogBase? found)
                && found.Checkpoint.Index >= needed && log.TermOf(found.Checkpoint.Index) == found.Checkpoint.Term)
            {
                state = found.Checkpoint;
                _log.StateFetched(owner.Id, peer, state.Index);
                break;
            }
        }

        owner.Replica.Tell(told => told.StateFetched(state));
    }

    /// <summary>Calls <see cref="LogStarts.Fetched"/> on the owner, with zeros if the call fails.</summary>
    public async Task FetchLogStartAsync(GroupOwner owner, BrokerId leader)
    {
        ReadOnlyMemory<byte> reply = await CallAsync(leader, LogStart, PartitionMessage.Write(owner.Id));
        (LogIndex index, Offset offset) =
            reply.Length == LogStartPayload.Size ? LogStartPayload.Read(reply.Span) : default;
        owner.Replica.Tell(told => told.LogStartFetched(index, offset));
    }

    private static byte[] WriteStateRequest(PartitionId id, LogIndex committed, Term term)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        PartitionMessage.Write(ref writer, id);
        writer.Write(committed.Value);
        writer.Write(term.Value);
        writer.Flush();
        return bytes.WrittenSpan.ToArray();
    }

    private async Task<ReadOnlyMemory<byte>> CallAsync(BrokerId peer, PeerMethod method, byte[] request)
    {
        await _turns.EnterAsync(CancellationToken.None);
        try
        {
            PeerReply reply = await _mesh.CallInBulkAsync(peer, method, request, CallTimeout, CancellationToken.None);
            return reply.IsOk ? reply.Body : default;
        }
        finally
        {
            _turns.Leave();
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> ServeStateAsync(ReadOnlyMemory<byte> body, CancellationToken token)
    {
        var reader = new MessagePackReader(body);
        Replica? replica = _find(PartitionMessage.Read(ref reader));
        var committed = new LogIndex(reader.ReadInt64());
        var term = new Term(reader.ReadInt32());
        return replica is not null && await replica.BaseAsync(owner => owner.StateFrom(committed, term), token)
            is { } found ? found.ToBytes() : default;
    }

    private ReadOnlyMemory<byte> ServeLogStart(ReadOnlyMemory<byte> body)
    {
        if (_find(PartitionMessage.Read(body)) is not { } replica)
            return default;

        // The index first: a newer offset only hides more.
        byte[] reply = new byte[LogStartPayload.Size];
        LogStartPayload.Write(reply, replica.Log.LogStartIndex, replica.Log.DeletedBelow);
        return reply;
    }
}
