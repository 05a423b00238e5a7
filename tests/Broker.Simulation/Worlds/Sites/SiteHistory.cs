using Broker.Model;
using Broker.Simulation.Time;
using Broker.Tiering.Backups;
using Broker.Tiering.Sites;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>Every site record and backup point that has reached the bucket.</summary>
internal sealed class SiteHistory(EventQueue queue)
{
    public const string PointKeys = "backup/points/";

    private const string RecordKeys = "sites/log/";

    /// <summary>With the simulated times of their writes.</summary>
    public List<(SiteRecord Record, long At)> Records { get; } = [];

    /// <inheritdoc cref="Records"/>
    public List<(BackupPoint Point, long At)> Points { get; } = [];

    public SiteRecord? Latest => Records is [.., var last] ? last.Record : null;

    public void Observe(string key, byte[] bytes)
    {
        if (key.StartsWith(RecordKeys, StringComparison.Ordinal))
        {
            var record = SiteRecord.Decode(bytes, key);
            Records.Add((record, queue.Now));
            Note($"record {record.Number}: {record.Site} {record.Phase} {record.Note}");
        }
        else if (key.StartsWith(PointKeys, StringComparison.Ordinal))
        {
            BackupPoint point = PointCodec.Decode(bytes, key)!;
            Points.Add((point, queue.Now));
            Note($"point {point.Number}, {(point.IsComplete ? "complete" : "partial")}");
        }
    }

    /// <summary>The first record of a cluster. A later cluster has a higher number.</summary>
    public SiteRecord? FirstOf(ClusterId cluster) => Records.Find(each => each.Record.Cluster == cluster).Record;

    /// <summary>The last record of each cluster that has taken over after a record, unless that was undone.</summary>
    public IEnumerable<SiteRecord> TakeoversAfter(long number) =>
        from each in Records
        group each.Record by each.Record.Cluster into cluster
        let last = cluster.Last()
        where cluster.First().Number > number && last.Takeover is not null && !IsUndone(last)
        select last;

    public BackupPoint PointOf(Takeover takeover) =>
        Points.FindLast(each => each.Point.Number == takeover.Restore.Point).Point;

    public bool IsUndone(SiteRecord promoted) => Records.Exists(
        each => each.Record.Number > promoted.Number && each.Record.Cluster == promoted.Takeover?.FromCluster);

    private void Note(string what) => queue.Trace.Note(queue.Now, "bucket", what);
}
