using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

// A replica installs a snapshot (LogBase) when the leader no longer has the entries that it lacks: the replica is new,
// was wiped or corrupt, or was offline for longer than the retention.
// 1. The leader repeatedly notifies the replica that it needs a snapshot (Ready.BeginAnew).
// 2. The replica requests the leader's log start and applied state. A few groups do this at a time.
// 3. If the log is compacted and the disk has space, it fetches the compacted segments in chunks, which the leader's
//    CatchUpLane reads.
// 4. It writes the snapshot beside its log, stops acknowledging entries, and commits the file (SnapshotInstaller).
// 5. The broker reopens it, as after corruption, and its log starts after the snapshot.
// 6. It catches up like any lagging follower: from disk, throttled, on the bulk lane (CatchUpLane).
//
// The segments are those of one point in time, and the content under a segment's name never changes. So the replica
// gets what the leader had then: for every deleted key, either the records are gone or the tombstone is present. The
// process may be interrupted at any step. While the leader hears from the replica, no new compaction pass starts
// (LogStarts.CleanPoint), so the segments stay available. A pass that was already running may replace some of them; the
// replica then requests another snapshot, and reuses the fetched segments that it also lists.

/// <summary>Fetches snapshots for this broker's replicas, and serves them for its leaders. Any thread.</summary>
internal sealed class Rebuilds
{
    private const int AtOnce = 4;

    /// <summary>The body is empty if the broker cannot provide a snapshot.</summary>
    public static readonly PeerCodec<LogBase?> SnapshotCodec = new(
        snapshot => snapshot?.ToBytes(),
        body => body.IsEmpty ? null
            : LogBase.TryRead(body, out LogBase? snapshot) ? snapshot
            : throw new InvalidDataException("The snapshot is corrupt or has an unknown version."));

    public static readonly PeerCall<PartitionId, LogBase?> SnapshotCall = new(
        PeerMethods.GetSnapshot, PartitionMessage.Codec, SnapshotCodec)
    {
        Path = PeerCallPath.Bulk,
        Matches = static (_, snapshot) => IsValid(snapshot),
    };

    public static readonly PeerCall<ChunkRequest, ReadOnlyMemory<byte>> ChunkCall = new(
        PeerMethods.GetSegmentPiece, new(request => request.ToBytes(), ChunkRequest.Read), PeerCodec.Bytes)
    {
        Path = PeerCallPath.Bulk,
    };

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
        mesh.Serve(SnapshotCall, async (_, id, token) =>
            find(id) is { } replica ? await replica.BaseAsync(static owner => owner.Base(), token) : null);
        mesh.Serve(ChunkCall, (_, request, token) => GiveAsync(find, request, token));
    }

    /// <summary>Whether a replica could open its log after it has installed a peer's snapshot, if any.</summary>
    public static bool IsValid(LogBase? snapshot) => snapshot is null
        || (snapshot is { Index.Value: >= 0, Term.Value: >= 0, NextOffset.Value: >= 0, Checkpoint: var state }
            && snapshot.Index <= state.Index && snapshot.Term <= state.Term
            && snapshot.Segments.All(segment => segment.FirstIndex <= snapshot.Index && segment.Length > 0)
            && CheckpointHead.IsReadable(state.State.Span));

    /// <summary>Requests the leader's snapshot, and posts the result to the owner exactly once.</summary>
    public async Task AskAsync(GroupOwner owner, BrokerId leader)
    {
        LogBase? found = null;
        try
        {
            using var turn = await _turns.EnterAsync(_ended.Token);
            found = (await _mesh.SendAsync(leader, SnapshotCall, owner.Id, Patience, _ended.Token)).Value;
            if (found is not null)
                _log.BeginsAnew(owner.Id, leader, found.Index, found.Checkpoint.Index);
        }
        catch (OperationCanceledException)
        {
            // The broker is stopping.
        }

        var received = new FetchedSnapshot(found, leader, IsWhole: false);
        owner.Replica.Tell(told => told.BaseCame(received));
    }

    /// <summary>Stages a snapshot and its compacted segments, and posts the result to the owner exactly once.</summary>
    public async Task FetchAsync(GroupOwner owner, BrokerId from, LogBase begin)
    {
        (bool isWhole, SnapshotShortage? shortage) = (false, null);
        try
        {
            isWhole = (begin.Segments.IsEmpty || await FetchInTurnAsync(owner, from, begin))
                && await owner.Lane.RunAsync(() => TryPrepare(owner, begin));
        }
        catch (OperationCanceledException)
        {
            // The broker is stopping.
        }
        catch (StorageFullException)
        {
            shortage = await GiveUpAsync(owner, begin);
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            _log.BaseRefused(owner.Id, failure.Message);
        }
        catch (Exception failure) when (GroupOwner.IsUnexpected(failure))
        {
            owner.Fail(failure);
        }

        // After other failures, the fetched chunks are kept for the retry that the leader soon triggers.
        var received = new FetchedSnapshot(isWhole ? begin : null, from, isWhole, shortage);
        owner.Replica.Tell(told => told.BaseCame(received));
    }

    /// <summary>The disk space for the replica's snapshot; 0 if it cannot be measured.</summary>
    public static async Task<long> MeasureRoomAsync(GroupOwner owner, bool dropsStaged = false)
    {
        try
        {
            return await owner.Lane.RunAsync(() =>
            {
                if (dropsStaged && !owner.IsClosed)
                    owner.Log.Log.UnstageAll();
                return owner.Log.Log.MeasureRoomForStaging();
            });
        }
        catch (Exception failure)
        {
            if (GroupOwner.IsUnexpected(failure))
                owner.Fail(failure);
            return 0;
        }
    }

    public void End() => _ended.Cancel();

    // A write can fail although the file system reports space, as under a quota. Then only more space is a change.
    private static async Task<SnapshotShortage> GiveUpAsync(GroupOwner owner, LogBase begin)
    {
        long bytes = begin.Segments.Sum(segment => segment.Length);
        long room = await MeasureRoomAsync(owner, dropsStaged: true);
        return new(bytes + begin.Checkpoint.State.Length, Math.Max(bytes, room == long.MaxValue ? room : room + 1));
    }

    private async Task<bool> FetchInTurnAsync(GroupOwner owner, BrokerId from, LogBase begin)
    {
        using var turn = await _fetches.EnterAsync(_ended.Token);
        return await FetchAllAsync(owner, from, begin);
    }

    private async Task<bool> FetchAllAsync(GroupOwner owner, BrokerId from, LogBase begin)
    {
        if (!await owner.Lane.RunAsync(() => owner.IsClosed || owner.Log.Log.TryBeginStaging(begin)))
            throw new StorageFullException("not enough disk space for the snapshot");

        foreach (BaseSegment segment in begin.Segments)
        {
            long have = await owner.Lane.RunAsync(() => owner.IsClosed ? 0 : owner.Log.Log.StagedBytes(segment));
            while (have < segment.Length)
            {
                var request = new ChunkRequest(owner.Id, segment, have);
                var reply = await _mesh.SendAsync(from, ChunkCall, request, Patience, _ended.Token);
                long position = have;
                if (reply.Status != PeerCallStatus.Ok
                    || !await owner.Lane.RunAsync(() => TryTake(owner, segment, position, reply.Value)))
                {
                    return false;
                }

                have += reply.Value.Length;
                await _reads.Quota.ChargeAsync(owner.Id, from, _mesh.Self.Broker, reply.Value.Length, _ended.Token);
            }
        }

        return true;
    }

    // DISK.
    private static bool TryPrepare(GroupOwner owner, LogBase begin)
    {
        if (owner.IsClosed)
            return false;
        owner.Log.Log.PrepareSnapshot(begin);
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

    // A replica keeps serving chunks after it loses leadership, because all of their data is committed.
    private async ValueTask<ReadOnlyMemory<byte>> GiveAsync(
        Func<PartitionId, Replica?> find, ChunkRequest request, CancellationToken token)
    {
        if (find(request.Id) is not { } replica)
            return default;

        Task<ReadOnlyMemory<byte>?> read = _reads.ReadAsync(
            replica, () => replica.Log.ReadPiece(request.Segment, request.Position));
        return await read.OrCancelledAsync(token) ?? default;
    }
}
