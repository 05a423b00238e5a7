using Broker.Model;
using Broker.Simulation.Time;
using Broker.Tiering.Backups;
using Broker.Tiering.Sites;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>A record with a unique key, as its producer sends it.</summary>
internal sealed record Write(string Key, TopicPartition Partition, short Acks, long SentAt);

/// <summary>The acknowledged records. It checks that one cluster is writable, and that losses are reported.</summary>
internal sealed class WriteLedger(SiteWorld world)
{
    /// <summary>After a fault, a broker reads the site log again within this time.</summary>
    private const long RetryTime = 3 * TimeSpan.TicksPerSecond;

    private readonly SimulatedTime _time = new(world.Queue, world.Queue.World);
    private readonly Dictionary<ClusterId, long> _firstAcknowledgedAt = [];
    private readonly Dictionary<(ClusterId, TopicPartition), long> _lastSentAt = [];
    private readonly List<Promise> _promises = [];
    private long _checkedRecord;

    public int Count { get; private set; }

    /// <summary>The keys that <c>broker site rescue</c> has returned.</summary>
    public HashSet<string> Rescued { get; } = [];

    public Erasures Erasures { get; } = new(world);

    /// <summary>The clusters that the operator has resumed without the store, whatever that has recorded.</summary>
    public HashSet<ClusterId> Resumed { get; } = [];

    /// <summary>Whether the active cluster has accepted later acks=all writes in all partitions.</summary>
    public bool IsWritableSince(long time) =>
        world.History.Latest is { } record && IsWritableSince(time, record.Cluster);

    public bool IsWritableSince(long time, ClusterId cluster) => Array.TrueForAll(
        SiteClients.Partitions, partition => _lastSentAt.GetValueOrDefault((cluster, partition)) > time);

    public void Acknowledged(Write write, SiteMachine host)
    {
        ClusterId cluster = host.Group!.Image.ClusterId;
        Count++;
        _promises.Add(new(write, cluster, _time.GetUtcNow()) { IsDurable = write.Acks == -1 });
        _firstAcknowledgedAt.TryAdd(cluster, world.Queue.Now);
        if (write.Acks == -1)
            _lastSentAt[(cluster, write.Partition)] = write.SentAt;
        foreach ((ClusterId other, long at) in _firstAcknowledgedAt)
        {
            if (other == cluster || write.SentAt < at || Resumed.Contains(cluster)
                || world.History.FirstOf(other) is not { } successor
                || successor.Number < world.History.FirstOf(cluster)?.Number)
            {
                continue;
            }

            if (successor.Takeover is { IsPlanned: false } && world.Lease == TimeSpan.Zero
                && (host.Store.IsCut || write.SentAt < host.Store.ImpairedUntil + RetryTime))
            {
                world.Covered.Add(SiteCase.TwoWritableWithoutLease);
            }
            else
            {
                world.Findings.Add($"TwoWritable: {host.Name} accepts {write.Key} after site {successor.Site} has "
                    + "accepted its first record");
            }
        }
    }

    /// <summary>Reads the active site. Call it after the rescue, when the other site accepts nothing more.</summary>
    public void Check()
    {
        Promise[] promises = [.. _promises];
        if (world.Clients.ReadAll() is not { } readable)
            return;

        SiteRecord[] takeovers = [.. world.History.TakeoversAfter(_checkedRecord)];
        Erasures.Check(readable);
        if (world.History.Records.Exists(each => each.Record.CanBeUndone && world.History.IsUndone(each.Record)))
            world.Covered.Add(SiteCase.UndoneSwitch);
        _checkedRecord = world.History.Latest!.Number;
        foreach (Promise promise in promises)
        {
            if (!readable.Contains(promise.Write.Key))
            {
                if (FindViolation(promise, takeovers) is { } violation)
                    world.Findings.Add($"{violation}: {promise}");
                _promises.Remove(promise);
            }
            else if (!promise.IsDurable)
            {
                (promise.IsDurable, promise.Since) = (true, _time.GetUtcNow());
            }
        }
    }

    private string? FindViolation(Promise missing, SiteRecord[] takeovers)
    {
        Write write = missing.Write;
        if (write.Partition.Topic == SiteClients.ProtectedTopic)
            return "LostProtected";

        // Any change of leader may drop an acks=1 record. Erasures checks those that a retired disk has.
        if (!missing.IsDurable)
            return null;
        if (!takeovers.Any(each => missing.Since >= CutOf(each.Takeover!, write)
            && (each.Takeover is not { IsPlanned: true, AcceptsLoss: false } || Resumed.Contains(missing.Cluster))))
        {
            return "Lost";
        }

        world.Covered.Add(SiteCase.RescuedRecords);
        return Rescued.Contains(write.Key) ? null : "NotRescued";
    }

    private DateTimeOffset CutOf(Takeover takeover, Write write)
    {
        BackupPoint point = world.History.PointOf(takeover);
        return point.Carried.GetValueOrDefault(world.Clients.IdOf(write.Partition), point.Time);
    }

    private sealed class Promise(Write write, ClusterId cluster, DateTimeOffset acknowledged)
    {
        public Write Write => write;

        public ClusterId Cluster => cluster;

        /// <summary>It was acknowledged with acks=all, or has been read.</summary>
        public bool IsDurable { get; set; }

        /// <summary>When that happened.</summary>
        public DateTimeOffset Since { get; set; } = acknowledged;

        public override string ToString() => $"record {write.Key} of {write.Partition}, sent with acks={write.Acks} at "
            + $"{write.SentAt / EventQueue.TicksPerMillisecond} ms, is not readable";
    }
}
