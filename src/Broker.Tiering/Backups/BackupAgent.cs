using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Extensions;
using Broker.Server.Queues;
using Broker.Server.Transactions;
using Broker.Storage;
using Broker.Tiering.Retaining;
using Broker.Tiering.Verifying;

namespace Broker.Tiering.Backups;

/// <summary>
/// A broker's part in the rounds that the metadata leader runs. It executes one step of one round at a time, and ends a
/// round whose leader has gone silent, so that no pause or pin outlasts it.
/// </summary>
internal sealed class BackupAgent(
    IClusterView cluster, StorageHost host, UploadResources resources, RepairRequests repairs, TimeSpan maxPause,
    TimeProvider time)
{
    private static readonly TimeSpan DrainPoll = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan UploadPoll = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromSeconds(45);

    /// <summary>Far longer than a cut takes. A stuck round must not keep leaders from returning.</summary>
    private static readonly TimeSpan TransferPause = TimeSpan.FromSeconds(10);

    private readonly Turns _turn = new(1);

    // For each queue, the last point whose cut has older delivery state than records, and so must not be reused.
    private readonly Dictionary<PartitionId, long> _extended = [];
    private PointUploader? _uploader;
    private Round? _round;
    private long _calledAt;
    private ImmutableDictionary<TopicId, long>? _deletedTopics;

    /// <param name="stopping">The broker's; an upload outlasts the call that starts it.</param>
    public async Task<BackupResponse> HandleAsync(BackupRequest request, CancellationToken stopping)
    {
        await _turn.EnterAsync(stopping);
        try
        {
            if (request.Step == BackupStep.Begin)
                return await BeginAsync(request, stopping);
            if (_round is not { } round || round.Id != request.Round)
                throw new BackupException("The round has timed out, or another broker has begun one.");

            return request.Step switch
            {
                BackupStep.Pause => await PauseAsync(round, mayGiveUp: false),
                BackupStep.TryPause => await PauseAsync(round, mayGiveUp: true),
                BackupStep.Cut => await CutAsync(round, request.Stage),
                BackupStep.Resume => Resume(round),
                BackupStep.Terms => Report(host.Replicas.Replicas.Select(TermOf)),
                BackupStep.Upload => await PollUploadAsync(round),
                _ => await EndAsync(),
            };
        }
        catch (IOException failure)
        {
            await EndAsync();
            return new BackupResponse { Error = failure.Message };
        }
        finally
        {
            _calledAt = time.GetTimestamp();
            _turn.Leave();
        }
    }

    /// <summary>Call it periodically, and with <paramref name="isStopping"/> after the broker's token fired.</summary>
    public async Task ExpireAsync(bool isStopping)
    {
        using var turn = await _turn.EnterAsync(CancellationToken.None);
        if (isStopping || time.GetElapsedTime(_calledAt) > RoundTimeout)
            await EndAsync();
    }

    private static BackupResponse Report(IEnumerable<ReplicaReport?> reports) =>
        new() { Reports = [.. reports.OfType<ReplicaReport>()] };

    private ReplicaReport? TermOf(Replica replica) => replica.Status is { Abstains: false } status
        ? new ReplicaReport(cluster.Self, replica.Id, status.Term)
        : null;

    private async Task<BackupResponse> BeginAsync(BackupRequest request, CancellationToken stopping)
    {
        await EndAsync();
        if (_uploader?.Number != request.Number || (_uploader.Previous?.Number ?? 0) != request.Previous)
        {
            BackupPoint? previous =
                request.Previous == 0 ? null : await resources.Archive.ReadPointAsync(request.Previous, stopping);
            repairs.IsErasing = request.Number <= await resources.Archive.ReadMarkAsync(RecordErasure.Key, stopping);
            _uploader = NewUploader(request.Number, previous);
        }

        var round = _round = new Round(
            request.Round, request.MayCarry, _uploader, CancellationTokenSource.CreateLinkedTokenSource(stopping));
        host.Transfers.Until(round.Confirmed.Task.WithinAsync(TransferPause, time, CancellationToken.None));
        var coordinators = host.Transactions.All().ToDictionary(each => each.Id);
        return Report(host.Replicas.Replicas.Where(replica => replica.Status.IsLeaderReady).Select(TermOf).Select(
            report => report is not null && coordinators.TryGetValue(report.Id, out var coordinator)
                ? report with { Committed = CommittedBy(coordinator, round) }
                : report));
    }

    // Garbage stays in a pack for a while, but that of a deleted topic leaves at once, so that it can be erased.
    private PointUploader NewUploader(long number, BackupPoint? previous)
    {
        ClusterImage image = cluster.Image;
        int age = image.DeletedTopics == _deletedTopics && !repairs.IsErasing
            ? Math.Min(host.Options.Backup.RetainedPoints, BackupOptions.DefaultRetainedPoints)
            : 0;
        _deletedTopics = image.DeletedTopics;
        IEnumerable<PartitionBackup> live =
            previous?.Partitions.Values.Where(each => image.FindTopic(each.Id.Topic) is not null) ?? [];
        return new PointUploader(resources, number, previous)
        {
            Erases = repairs.IsErasing,
            FollowsAnotherCluster = previous?.Cluster != image.ClusterId,
            Repacked = Packer.WithGarbage(live, number - age),
        };
    }

    private static TopicPartition[]? CommittedBy(TransactionCoordinator coordinator, Round round) =>
        round is { MayCarry: true, Uploader.Previous: { } previous }
            ? coordinator.CommittedSince(previous.Coordinators.GetValueOrDefault(coordinator.Id))
            : null;

    private async Task<BackupResponse> PauseAsync(Round round, bool mayGiveUp)
    {
        long began = time.GetTimestamp();
        Task pause = round.Resumed.Task.WithinAsync(maxPause, time, CancellationToken.None);
        host.Transactions.Pause.Until(pause);
        while (true)
        {
            List<(ReplicaReport Report, bool IsDrained)> coordinators = Coordinators(round);
            if (coordinators.TrueForAll(each => each.IsDrained))
                return Report(coordinators.Select(each => each.Report));

            // A coordinator that is left out makes the point unproven.
            if (mayGiveUp && time.GetElapsedTime(began) >= maxPause / 10)
                return Report(coordinators.Where(each => each.IsDrained).Select(each => each.Report));
            if (pause.IsCompleted)
            {
                throw new BackupException(
                    "Transaction markers were not written within backup.max.pause.ms. Check for unavailable "
                    + "partitions and slow disks.");
            }

            await Task.Delay(DrainPoll, time, round.Ending.Token);
        }
    }

    private BackupResponse Resume(Round round)
    {
        BackupResponse response = Report(Coordinators(round).Select(each => each.Report));
        round.Resumed.TrySetResult();
        return response;
    }

    private List<(ReplicaReport Report, bool IsDrained)> Coordinators(Round round)
    {
        List<(ReplicaReport, bool)> led = [];
        foreach (TransactionCoordinator each in host.Transactions.All())
        {
            if (each.CountCommits() is { } count && host.Replicas.Find(each.Id)?.Status.Configuration is { } members)
            {
                var report = new ReplicaReport(
                    cluster.Self, each.Id, count.Term, members, count.Commits, count.End, CommittedBy(each, round));
                led.Add((report, count.IsDrained));
            }
        }

        return led;
    }

    private async Task<BackupResponse> CutAsync(Round round, CutStage stage)
    {
        ClusterImage image = cluster.Image;
        Replica[] due = [.. host.Replicas.Replicas.Where(
            replica => replica.Status.IsLeaderReady && !round.Cuts.ContainsKey(replica.Id) && IsDue(replica.Id))];
        if (stage == CutStage.Records)
            await ExtendQueuesAsync(round);

        bool extends = stage == CutStage.Queues;
        var cuts = new PartitionCut?[due.Length];
        try
        {
            await Waiting.AllAsync(due.Select(async (replica, i) =>
            {
                if (host.Partitions.Find(replica.Id) is not { } partition)
                    return;
                cuts[i] = await PartitionCut.TakeAsync(
                    replica, partition, host.Queues.Find(replica.Id), extends ? null : ReusableOf(round, replica.Id),
                    time, round.Ending.Token);
            }));
        }
        finally
        {
            foreach (PartitionCut cut in cuts.OfType<PartitionCut>())
                round.Cuts.Add(cut.Replica.Id, cut);
            if (extends)
                round.Queues.AddRange(cuts.OfType<PartitionCut>());
        }

        return Report(cuts.OfType<PartitionCut>().Select(
            cut => new ReplicaReport(cluster.Self, cut.Replica.Id, cut.Status.Term, cut.Status.Configuration)));

        bool IsDue(PartitionId id) => image.FindTopic(id.Topic)?.Name switch
        {
            null or InternalTopics.TransactionState => false,
            InternalTopics.ConsumerOffsets => stage == CutStage.Offsets,
            var name when InternalTopics.IsInternal(name) => stage == CutStage.Schemas,
            _ => stage == CutStage.Records
                || (stage == CutStage.Queues && host.Queues.Find(id)?.Led().Length > 0),
        };
    }

    private PartitionBackup? ReusableOf(Round round, PartitionId id) =>
        round.Uploader.Previous?.Partitions.GetValueOrDefault(id) is { } previous && !_extended.ContainsKey(id)
        && !round.Uploader.Erases && !previous.Objects.Any(round.Uploader.NeedsUpload) ? previous : null;

    private async Task ExtendQueuesAsync(Round round)
    {
        foreach ((PartitionId id, long number) in _extended)
        {
            if (number < round.Uploader.Previous?.Number || number > round.Uploader.Number)
                _extended.Remove(id);
        }

        Task<bool>[] extensions =
            [.. round.Queues.Select(cut => cut.ExtendAsync(ReusableOf(round, cut.Replica.Id), round.Ending.Token))];
        await Waiting.AllAsync(extensions);
        foreach ((PartitionCut cut, Task<bool> extension) in round.Queues.Zip(extensions))
        {
            if (!await extension)
            {
                // The point fails without its upload, unless the topic is gone.
                round.Cuts.Remove(cut.Replica.Id);
                cut.Dispose();
            }
            else if (cut.Snapshot?.Checkpoint.Index < cut.Outline.Last)
            {
                _extended[cut.Replica.Id] = round.Uploader.Number;
            }
        }
    }

    private async Task<BackupResponse> PollUploadAsync(Round round)
    {
        round.Confirmed.TrySetResult();
        round.Upload ??= UploadAsync(round);
        return await round.Upload.WithinAsync(UploadPoll, time, round.Ending.Token)
            ? await round.Upload
            : new BackupResponse { IsPending = true };
    }

    private static async Task<BackupResponse> UploadAsync(Round round)
    {
        PartitionCut[] changed = [.. round.Cuts.Values.Where(cut => cut.Snapshot is not null)];
        List<PartitionBackup> uploaded = [];
        await Concurrently.ForEachAsync(changed, round.Uploader.Width, async cut =>
        {
            try
            {
                PartitionBackup backup = await round.Uploader.UploadAsync(cut, cut.Snapshot!, round.Ending.Token);
                lock (uploaded)
                    uploaded.Add(backup);
            }
            catch (StorageException)
            {
                // The log has changed or is gone. The leader decides whether the point still needs it.
                cut.Dispose();
            }
        });
        return new BackupResponse
        {
            Uploaded = await round.Uploader.FinishAsync(uploaded, round.Ending.Token),
            Unchanged = [.. round.Cuts.Where(each => each.Value.Snapshot is null).Select(each => each.Key)],
        };
    }

    private async Task<BackupResponse> EndAsync()
    {
        if (_round is { } round)
        {
            _round = null;
            round.Resumed.TrySetResult();
            round.Confirmed.TrySetResult();
            round.Ending.Cancel();

            // Waits for the upload however it ends, since the next round pins the same logs.
            await Waiting.FirstAsync(round.Upload ?? Task.CompletedTask);
            foreach (PartitionCut cut in round.Cuts.Values)
                cut.Dispose();
            round.Ending.Dispose();
        }

        return new BackupResponse();
    }

    private sealed record Round(Guid Id, bool MayCarry, PointUploader Uploader, CancellationTokenSource Ending)
    {
        public TaskCompletionSource Resumed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Completes once all brokers have reported their terms, so that leaders may change again.</summary>
        public TaskCompletionSource Confirmed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SortedDictionary<PartitionId, PartitionCut> Cuts { get; } = [];

        /// <summary>The cuts that get their records at the next stage.</summary>
        public List<PartitionCut> Queues { get; } = [];

        public Task<BackupResponse>? Upload { get; set; }
    }
}
