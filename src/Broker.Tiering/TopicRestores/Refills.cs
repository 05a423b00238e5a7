using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Admin.Restoring;
using Broker.Server.Extensions;
using Broker.Tiering.Backups;
using Broker.Tiering.Uploads;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.TopicRestores;

/// <summary>
/// Fills the partitions that this broker leads while their topics are being restored, a few at a time.
/// </summary>
internal sealed class Refills(StorageHost host, BackupArchive archive, PointCache points)
{
    public static readonly PeerCall<NoBody, IReadOnlyList<PartitionProgress>> ProgressCall = new(
        PeerMethods.RestoreProgress, PeerCodec.Empty, new(reports => Encode(reports), bytes => Decode(bytes)));

    private const int Width = 2;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(10);

    private readonly Turns _turns = new(Width);
    private readonly ILogger _logger = host.Context.Loggers.CreateLogger("Broker.Backup");
    private volatile IReadOnlyList<PartitionProgress> _progress = [];

    public IReadOnlyList<PartitionProgress> Progress => _progress;

    public async Task RunAsync(CancellationToken stop)
    {
        host.Mesh.Serve(ProgressCall, (_, _) => Progress);
        List<Job> jobs = [];
        try
        {
            while (true)
            {
                if (jobs.Count == 0)
                    await host.Watch.UntilAsync(image => !image.TopicRestores.IsEmpty, Timeout.InfiniteTimeSpan, stop);
                Tick(jobs);
                await Task.Delay(Poll, host.Time, stop);
            }
        }
        finally
        {
            jobs.ForEach(job => job.Ending.Cancel());
            await Waiting.AllAsync(jobs.Select(job => job.Task.Running));
        }
    }

    private static byte[] Encode(IReadOnlyList<PartitionProgress> reports) =>
        BinaryFields.Encode(writer => writer.WriteList(reports, each =>
        {
            writer.WritePartitionId(each.Id);
            writer.Write(each.RemainingOffsets);
            writer.Write(each.IsDone);
            writer.Write(each.Error ?? "");
        }));

    private static ImmutableArray<PartitionProgress> Decode(ReadOnlyMemory<byte> bytes)
    {
        using BinaryReader reader = BinaryFields.Reader(bytes);
        return reader.ReadList(() => new PartitionProgress(
            reader.ReadPartitionId(), reader.ReadInt64(), reader.ReadBoolean(),
            reader.ReadString() is { Length: > 0 } error ? error : null));
    }

    private void Tick(List<Job> jobs)
    {
        ClusterImage image = host.Cluster.Image;
        var former =
            jobs.Where(job => !job.Ending.IsCancellationRequested).ToDictionary(job => (job.Replica, job.Term));
        List<PartitionProgress> progress = [];
        foreach (Replica replica in host.Replicas.Replicas)
        {
            if (replica.Status is not { IsLeaderReady: true } status
                || !image.TopicRestores.ContainsKey(replica.Id.Topic))
            {
                continue;
            }

            if (!former.Remove((replica, status.Term), out Job? job))
                jobs.Add(job = new Job(replica, status.Term, NewTask(replica.Id)));
            if (job.Task.IsReady() && !job.IsDone)
                job.Task.Start(token => FillAsync(job, token), job.Ending.Token);

            // An error is over once the next attempt has got further.
            Offset reached = replica.HighWatermark;
            string? error = job.Task.Running.IsCompleted || reached <= job.Resumed ? job.Task.Error : null;
            progress.Add(new(replica.Id, job.Gaps.Distance(reached.Value, job.End.Value), job.IsDone, error));
        }

        foreach (Job ended in former.Values)
            ended.Ending.Cancel();
        jobs.RemoveAll(job => job.Ending.IsCancellationRequested && job.Task.Running.IsCompleted);
        _progress = progress;
    }

    private RetriedTask NewTask(PartitionId id) => new(host.Time, (failure, isFirst) =>
    {
        if (isFirst)
            UploadLog.Failed(_logger, failure is IOException ? null : failure, id, "restoring", failure.Message);
    });

    private async Task FillAsync(Job job, CancellationToken cancellation)
    {
        // With stale metadata, this could rewind a queue that an earlier leader has served.
        (PartitionId id, job.Resumed) = (job.Replica.Id, job.Replica.Log.NextOffset);
        if (!await host.Cluster.BarrierAsync(BarrierTimeout, cancellation))
            throw new BackupException("The metadata quorum has no stable leader.");
        ClusterImage image = host.Cluster.Image;
        if (!image.TopicRestores.TryGetValue(id.Topic, out TopicRestore? restore))
            return;

        (BackupPoint point, ClusterImage original) = await points.ReadAsync(restore.Point, cancellation);
        TopicImage source = original.FindTopic(restore.Source)
            ?? throw new BackupException($"Backup point {point.Number} is no longer the one that had the topic.");
        string target = image.FindTopic(id.Topic)!.Name;
        bool isQueue = original.FindQueue(source) is not null;
        if (point.Partitions.TryGetValue(new PartitionId(source.Id, id.Index), out PartitionBackup? backup))
        {
            (job.Gaps, job.End) = (original.GapsOf(backup.Id), backup.EndOffset);
            using var turn = await _turns.EnterAsync(cancellation);
            var losses = new LossPolicy(restore.AcceptsLoss, error => UploadLog.LossAccepted(_logger, id, error));
            var batches = new CommittedBatches(
                archive, backup, await losses.ReadAsync(archive.ReadSnapshotAsync(backup, cancellation)), losses);
            var refill = new PartitionRefill(job.Replica, job.Term, cancellation);
            await refill.AppendRecordsAsync(batches, backup.EndOffset, point.Time.ToUnixTimeMilliseconds());
            await refill.AppendShareStateAsync(batches.State, NameOf);
        }

        job.IsDone = true;

        string? NameOf(string group) => isQueue && group == source.Name ? target
            : restore.WithGroups && !(isQueue && group == target) ? group
            : null;
    }

    private sealed record Job(Replica Replica, Term Term, RetriedTask Task)
    {
        public CancellationTokenSource Ending { get; } = new();

        /// <summary>Where the latest attempt began.</summary>
        public Offset Resumed { get; set; }

        public Offset End { get; set; }

        /// <summary>Those of the source.</summary>
        public OffsetGaps Gaps { get; set; } = OffsetGaps.None;

        public bool IsDone { get; set; }
    }
}
