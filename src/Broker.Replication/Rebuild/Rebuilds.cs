using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

// A replica is built anew where its leader's log no longer has what it lacks: it is new, was wiped or damaged, or was
// away for longer than records are kept.
//   the leader tells it so, again and again                     Ready.BeginAnew
//   it asks for a base: where the leader's log begins, and what was applied since   here, a few groups at a time
//   where that log was compacted, it fetches what was, whole segments, piece by piece     here; CatchUpLane reads them
//   nothing that it takes from now on counts, and the base is put beside its log    GroupOwner.BeginAnew, BaseFile
//   it is stopped and started: its log begins behind the base   the broker, as after damage
//   what follows it is sent like any follower that is behind    CatchUpLane: from disk, bulk connection, bounded pace
//
// The segments are those of one moment, and what is under their names never changes. So a replica has what the leader
// had then: for every deleted key either its records are gone or the mark is there. It may be interrupted anywhere.
// While it is heard of, no new pass of compaction begins (LogStarts.CleanPoint), and what it is fetching stays there;
// one that was under way takes some of it away, and then it asks for another base, and keeps what that names too.

/// <summary>Fetches bases for this broker's replicas, and gives them out where it leads. Any thread.</summary>
internal sealed class Rebuilds
{
    private const int AtOnce = 4;

    private static readonly PeerMethod GiveBase = PeerMethods.GetSnapshot;
    private static readonly PeerMethod GivePiece = PeerMethods.GetSegmentPiece;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly PeerMesh _mesh;
    private readonly ILogger _log;
    private readonly CatchUpLane _reads;
    private readonly Turns _turns = new(AtOnce);
    private readonly Turns _fetches = new(AtOnce);
    private readonly CancellationTokenSource _ended = new();

    public Rebuilds(PeerMesh mesh, Func<PartitionId, Replica?> find, CatchUpLane reads, ILogger log)
    {
        _mesh = mesh;
        _reads = reads;
        _log = log;
        mesh.Handle(GiveBase, (_, body, token) => GiveAsync(find(PartitionMessage.Read(body)), token));
        mesh.Handle(GivePiece, (_, body, token) => GiveAsync(find, PieceRequest.Read(body), token));
    }

    /// <summary>The owner hears of it by a command, once.</summary>
    public async Task AskAsync(GroupOwner owner, BrokerId leader)
    {
        LogBase? found = null;
        try
        {
            await _turns.EnterAsync(_ended.Token);
            try
            {
                PeerReply reply = await _mesh.CallInBulkAsync(
                    leader, GiveBase, PartitionMessage.Write(owner.Id), Patience, _ended.Token);
                if (reply.Status == PeerCallStatus.Ok && LogBase.TryRead(reply.Body, out found))
                    _log.BeginsAnew(owner.Id, leader, found.Index, found.Checkpoint.Index);
            }
            finally
            {
                _turns.Leave();
            }
        }
        catch (OperationCanceledException)
        {
            // The broker ends.
        }

        var received = new ReceivedBase(found, leader, IsWhole: found?.Segments.IsEmpty ?? true);
        owner.Replica.Tell(told => told.BaseCame(received));
    }

    /// <summary>Fetches the segments that go before a base. The owner hears of it by a command, once.</summary>
    public async Task FetchAsync(GroupOwner owner, BrokerId from, LogBase begin)
    {
        bool isWhole = false;
        try
        {
            await _fetches.EnterAsync(_ended.Token);
            try
            {
                isWhole = await FetchAllAsync(owner, from, begin);
            }
            finally
            {
                _fetches.Leave();
            }
        }
        catch (OperationCanceledException)
        {
            // The broker ends.
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            _log.BaseRefused(owner.Id, failure.Message);
        }

        // What has come stays, and is not fetched again: the leader says soon that the replica has to begin anew.
        var received = new ReceivedBase(isWhole ? begin : null, from, isWhole);
        owner.Replica.Tell(told => told.BaseCame(received));
    }

    public void End() => _ended.Cancel();

    private static async ValueTask<ReadOnlyMemory<byte>> GiveAsync(Replica? replica, CancellationToken token) =>
        replica is not null && await replica.BaseAsync(static owner => owner.Base(), token) is { } begin
            ? begin.ToBytes()
            : default;

    private async Task<bool> FetchAllAsync(GroupOwner owner, BrokerId from, LogBase begin)
    {
        foreach (BaseSegment segment in begin.Segments)
        {
            long have = await owner.Lane.RunAsync(() => owner.IsClosed ? 0 : owner.Log.Log.StagedBytes(segment));
            while (have < segment.Length)
            {
                byte[] request = new PieceRequest(owner.Id, segment, have).ToBytes();
                PeerReply reply = await _mesh.CallInBulkAsync(from, GivePiece, request, Patience, _ended.Token);
                long position = have;
                if (reply.Status != PeerCallStatus.Ok
                    || !await owner.Lane.RunAsync(() => TryTake(owner, segment, position, reply.Body)))
                {
                    return false;
                }

                have += reply.Body.Length;
                await _reads.Quota.ChargeAsync(owner.Id, from, _mesh.Self.Broker, reply.Body.Length, _ended.Token);
            }
        }

        return true;
    }

    // DISK.
    private static bool TryTake(GroupOwner owner, BaseSegment segment, long position, ReadOnlyMemory<byte> piece)
    {
        if (owner.IsClosed)
            return false;
        if (!piece.IsEmpty && owner.Log.Log.Stage(segment, position, piece))
            return true;
        owner.Log.Log.Unstage(segment);
        return false;
    }

    // Whoever was asked once goes on answering, be it that another one leads by now: it is all committed.
    private async ValueTask<ReadOnlyMemory<byte>> GiveAsync(
        Func<PartitionId, Replica?> find, PieceRequest request, CancellationToken token)
    {
        if (find(request.Id) is not { } replica)
            return default;

        Task<ReadOnlyMemory<byte>?> read = _reads.ReadAsync(
            request.Id, () => replica.Log.ReadPiece(request.Segment, request.Position));
        return await read.OrCancelledAsync(token) ?? default;
    }
}
