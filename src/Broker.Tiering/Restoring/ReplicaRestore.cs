using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Writes the replicas of a stopped broker from a backup point. All replicas of a partition get identical entries: the
/// backup's, then the new members in a new term, then an abort marker for each open transaction, then any moved group
/// offsets or the offset gap.
/// </summary>
/// <param name="downloaded">Counts bytes.</param>
internal sealed class ReplicaRestore(
    RestorePlan plan, BackupArchive archive, RestoreTarget logs, Action<long> downloaded)
{
    public required AcceptedLosses Accepted { get; init; }

    public bool AcceptsLoss { get; init; }

    /// <summary>Durable on return. An interrupted replica continues, and a finished one is kept.</summary>
    /// <returns>The losses that the operator must accept before the replica can be finished; mostly none.</returns>
    public async Task<ImmutableArray<RestoreLoss>> RestoreAsync(
        TopicImage topic, PartitionId id, CancellationToken cancellation)
    {
        PartitionImage placed = topic.Partitions[id.Index];
        using RestoredLog target = logs.LogOf(topic, id);
        if (Accepted.MayHaveChanged(id))
        {
            target.Delete();
        }
        else if (logs.Resources.Journal.Get(id) is { IsTakenIn: true } known && known.Term == placed.Term)
        {
            downloaded(plan.BytesOf(id));
            return [];
        }

        LogCheckpoint? checkpoint = null;
        if (plan.Point.Partitions.TryGetValue(id, out PartitionBackup? backup))
        {
            var salvage = new LogSalvage(archive, backup, plan.Point.Time);
            var download =
                new LogDownload(archive, backup, target, downloaded) { IsPromotion = plan.Record.IsPromotion };
            if (Accepted.Of(id).IsEmpty)
                checkpoint = await download.TryRunAsync(cancellation);
            if (checkpoint is null && Accepted.Of(id).IsEmpty)
            {
                ImmutableArray<RestoreLoss> losses = await salvage.SurveyAsync(cancellation);
                if (losses.IsEmpty)
                    throw new BackupException($"A download of {topic.Name} was corrupt once. Repeat the command.");
                if (Accepted.IntactOn(id) is { } holder)
                    throw LostMeanwhile(losses[0], holder);
                if (!AcceptsLoss)
                    return losses;
                await Accepted.AddAsync(losses, cancellation);
            }

            checkpoint ??= await salvage.WriteAsync(target, Accepted.Of(id), cancellation);
        }
        else
        {
            target.Delete();
        }

        long now = plan.Record.Time.ToUnixTimeMilliseconds();
        target.Log.AppendVoters(placed.Term, placed.Replicas);
        foreach (ProducerId producer in backup?.OpenProducers ?? [])
            target.Log.AppendAbort(placed.Term, producer, now);
        foreach (byte[] batch in checkpoint is { } state ? OffsetLimits.BatchesFor(plan, topic, state) : [])
            target.Log.AppendBatch(placed.Term, batch);
        target.Log.AppendGap(placed.Term, target.Log.NextOffset + OffsetLimits.GapOf(plan, topic), now);
        if (OffsetFloor.AppliesTo(plan.Original, topic))
            target.Log.AppendGap(placed.Term, new Offset(plan.Image.GapsOf(id).End));

        target.Finish();
        return [];
    }

    private BackupException LostMeanwhile(RestoreLoss loss, BrokerId holder) => new(
        $"{loss.Describe(plan.Original)}. Broker {holder} has restored that partition intact, and replicas must not "
        + "differ. Put the object back and repeat the command. To keep those records without it, see 'An incomplete "
        + "backup' in docs/operate/backup.md. To give them up, empty the data directories of all new brokers, and "
        + $"restore with --force --accept-data-loss, on broker {holder} first.");
}
