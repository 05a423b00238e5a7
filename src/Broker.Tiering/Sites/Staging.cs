using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

/// <summary>
/// Keeps a standby's logs at the newest backup point. It needs no hold on a point: if that expires during a long
/// download, the next one continues from the entries that have arrived. One call at a time.
/// </summary>
internal sealed class Staging(
    BrokerOptions options, BrokerEnvironment environment, IObjectStore store, HostReport host) : IDisposable
{
    private readonly ConcurrentDictionary<PartitionId, Version> _staged = new();
    private ClusterId _source;
    private long _remainingBytes;

    public RestoreTarget Target { get; } = new(options, environment);

    /// <summary>The site's hosts, whose racks decide which replicas this one gets.</summary>
    public required Func<IEnumerable<RestoreHost>> Hosts { private get; init; }

    /// <summary>Of the point in progress, at most. Any thread.</summary>
    public long RemainingBytes => Math.Max(0, Volatile.Read(ref _remainingBytes));

    /// <summary>The metadata of the last point.</summary>
    public ClusterImage Image { get; private set; } = ClusterImage.Empty;

    /// <exception cref="IOException">Some replicas are not staged. After a disk error, dispose this object.</exception>
    public async Task StageAsync(BackupPoint point, CancellationToken cancellation)
    {
        var record = new RestoreRecord(1, point.Cluster, point.Time, "", point.Number, host.Brokers, host.Voters)
        {
            IsPromotion = true,
        }.WithHosts(Hosts().Where(each => host.Brokers.Contains(each.Broker)));
        var plan = new RestorePlan(record, point);
        Image = plan.Original;
        Target.Prepare(plan, stages: true);
        if (point.Cluster != _source)
            _staged.Clear();
        _source = point.Cluster;
        (TopicImage Topic, PartitionId Id)[] own =
            [.. plan.ReplicasOn(options.Id).Where(each => point.Partitions.ContainsKey(each.Id))];
        foreach (PartitionId gone in _staged.Keys.Except(own.Select(each => each.Id)))
            _staged.TryRemove(gone, out _);
        (TopicImage Topic, PartitionId Id)[] changed =
        [
            .. own.Where(each => _staged.GetValueOrDefault(each.Id) != Version.Of(point.Partitions[each.Id]))
                .OrderBy(each => point.PackOf(each.Id)),
        ];
        Volatile.Write(ref _remainingBytes, changed.Sum(each => plan.BytesOf(each.Id)));

        var archive = new BackupArchive(store) { Packs = new PackCache(store, point.Number) };
        string? incomplete = null;
        await Concurrently.ForEachAsync(changed, Target.Width, async replica =>
        {
            await Task.Yield();
            cancellation.ThrowIfCancellationRequested();
            PartitionBackup backup = point.Partitions[replica.Id];
            var download = new LogDownload(archive, backup, Target.LogOf(replica.Topic, replica.Id), Count)
            {
                IsStaging = true,
            };
            _staged.TryRemove(replica.Id, out _);

            // By id, because a standby's anonymous readiness probe shows this error.
            if (await download.TryRunAsync(cancellation) is null)
                incomplete = $"partition {replica.Id}";
            else
                _staged[replica.Id] = Version.Of(backup);
        });
        Target.Resources.Journal.Flush();
        if (incomplete is not null)
        {
            throw new BackupException(
                $"Point {point.Number} lacks objects of {incomplete}. If this lasts, run 'broker backup verify'.")
            {
                IsLoss = true,
            };
        }

        void Count(long bytes) => Interlocked.Add(ref _remainingBytes, -bytes);
    }

    public void Dispose() => Target.Dispose();

    /// <summary>What a partition's backup holds, however its objects are arranged.</summary>
    private readonly record struct Version(LogIndex First, LogIndex Last, Term LastTerm)
    {
        public static Version Of(PartitionBackup backup) => new(backup.First, backup.Last, backup.LastTerm);
    }
}
