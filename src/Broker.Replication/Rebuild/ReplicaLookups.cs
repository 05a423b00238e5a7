using System.Buffers;
using Broker.Model;
using Broker.Storage;
using MessagePack;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Fetches committed facts that a replica cannot get from its log: its state after the checkpoint was lost, and the log
/// start while its disk is too full to catch up. Any thread.
/// </summary>
internal sealed class ReplicaLookups
{
    private const int ConcurrentCalls = 4;

    public static readonly PeerCall<StateRequest, LogBase?> StateCall = new(
        PeerMethods.ReplicaState, new(request => request.Encode(), StateRequest.Decode), Rebuilds.SnapshotCodec)
    {
        Path = PeerCallPath.Bulk,
        Matches = static (_, snapshot) => Rebuilds.IsValid(snapshot),
    };

    /// <summary>The response is empty if the broker has no such replica.</summary>
    public static readonly PeerCall<PartitionId, (LogIndex Index, Offset Offset)?> LogStartCall = new(
        PeerMethods.LogStart,
        PartitionMessage.Codec,
        new(EncodeLogStart, body => body.IsEmpty ? null : LogStartPayload.Read(body.Span)))
    {
        Path = PeerCallPath.Bulk,
    };

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    private readonly PeerMesh _mesh;
    private readonly ILogger _log;
    private readonly Turns _turns = new(ConcurrentCalls);

    public ReplicaLookups(PeerMesh mesh, Func<PartitionId, Replica?> find, ILogger log)
    {
        (_mesh, _log) = (mesh, log);
        mesh.Serve(StateCall, async (_, request, token) => find(request.Id) is { } replica
            ? await replica.BaseAsync(owner => owner.StateFrom(request.Committed, request.Term), token)
            : null);

        // The index is read first: a newer offset only hides more.
        mesh.Serve(LogStartCall, (_, id) =>
            find(id) is { } replica ? (replica.Log.LogStartIndex, replica.Log.DeletedBelow) : null);
    }

    /// <summary>Tries the peers in order, and then calls <see cref="LostState.Fetched"/> on the owner.</summary>
    public async Task FetchStateAsync(GroupOwner owner, IReadOnlyList<BrokerId> peers)
    {
        PartitionLog log = owner.Log.Log;
        LogIndex needed = log.SendableIndex - 1;
        var request = new StateRequest(owner.Id, needed, log.TermOf(needed) ?? Term.Zero);
        LogCheckpoint? state = null;
        foreach (BrokerId peer in peers)
        {
            // Replay needs every entry after the state. A peer that is ahead of this log can be elected instead.
            if (await CallAsync(peer, StateCall, request) is { } found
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
        (LogIndex index, Offset offset) = await CallAsync(leader, LogStartCall, owner.Id) ?? default;
        owner.Replica.Tell(told => told.LogStartFetched(index, offset));
    }

    private static ReadOnlyMemory<byte> EncodeLogStart((LogIndex Index, Offset Offset)? found)
    {
        if (found is not { } start)
            return default;
        byte[] body = new byte[LogStartPayload.Size];
        LogStartPayload.Write(body, start.Index, start.Offset);
        return body;
    }

    private async Task<TResponse?> CallAsync<TRequest, TResponse>(
        BrokerId peer, PeerCall<TRequest, TResponse> call, TRequest request)
    {
        using var turn = await _turns.EnterAsync(CancellationToken.None);
        return (await _mesh.SendAsync(peer, call, request, CallTimeout, CancellationToken.None)).Value;
    }

    /// <summary>Requests a state that includes the committed entry with this index and term.</summary>
    internal readonly record struct StateRequest(PartitionId Id, LogIndex Committed, Term Term)
    {
        public static StateRequest Decode(ReadOnlyMemory<byte> body)
        {
            var reader = new MessagePackReader(body);
            return new(PartitionMessage.Read(ref reader), new(reader.ReadInt64()), new(reader.ReadInt32()));
        }

        public ReadOnlyMemory<byte> Encode()
        {
            var bytes = new ArrayBufferWriter<byte>();
            var writer = new MessagePackWriter(bytes);
            PartitionMessage.Write(ref writer, Id);
            writer.Write(Committed.Value);
            writer.Write(Term.Value);
            writer.Flush();
            return bytes.WrittenMemory;
        }
    }
}
