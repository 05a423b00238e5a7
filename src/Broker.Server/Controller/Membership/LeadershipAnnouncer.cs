using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Storage;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// Keeps every broker's <see cref="FormerLeaders"/> and <see cref="UnreportedLeaders"/> up to date with this broker's
/// leaderships. It calls the peers directly, because the metadata quorum may be down too.
/// </summary>
/// <param name="ownReplica">The leader that this broker's replica knows; null if the replica is not running.</param>
internal sealed partial class LeadershipAnnouncer(
    PeerMesh mesh, MetadataWatch watch, FormerLeaders former, UnreportedLeaders unreported,
    Func<PartitionId, LeaderView?> ownReplica, TimeProvider time)
{
    public static readonly PeerCall<Leadership[], NoBody> EndedCall = new(
        PeerMethods.FormerLeader, PeerCodec.Json(Json.Default.Leaderships), PeerCodec.Empty);

    public static readonly PeerCall<Leadership[], NoBody> BegunCall = new(
        PeerMethods.UnreportedLeader, PeerCodec.Json(Json.Default.Leaderships), PeerCodec.Empty);

    // Repeats reach peers that were disconnected or have restarted.
    private const int RoundsPerRepeat = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Subject _ended = new(EndedCall, former.Replace);
    private readonly Subject _begun = new(BegunCall, unreported.Replace);
    private readonly ChangedPartitions _changed = new();

    /// <summary>The partition's leader in the image, or the status of its replica, has changed. Any thread.</summary>
    public void Changed(PartitionId partition) => _changed.Add(partition);

    public async Task RunAsync(CancellationToken cancellation)
    {
        Serve(_ended);
        Serve(_begun);
        for (long round = 0; ; round++)
        {
            await Task.Delay(Interval, SharedTick.Of(time), cancellation);
            (Leadership[] ended, Leadership[] begun) = Find(isFirst: round == 0);
            await Waiting.AllAsync(
                [UpdateAsync(_ended, ended, round, cancellation), UpdateAsync(_begun, begun, round, cancellation)]);
        }
    }

    private static IEnumerable<PartitionId> PartitionsOf(TopicImage topic) =>
        Enumerable.Range(0, topic.Partitions.Count).Select(index => new PartitionId(topic.Id, index));

    private void Serve(Subject subject) => mesh.Serve(subject.Call, (caller, leaderships) =>
    {
        subject.Store(caller, leaderships);
        return default;
    });

    private (Leadership[] Ended, Leadership[] Begun) Find(bool isFirst)
    {
        List<Leadership> ended = [], begun = [];
        BrokerId self = mesh.Self.Broker;
        SortedSet<PartitionId> changed = _changed.Take();
        ClusterImage image = watch.Image;
        if (isFirst)
            changed.UnionWith(image.Topics.Values.SelectMany(PartitionsOf));
        foreach (PartitionId id in changed)
        {
            if (image.FindPartition(id) is not { } partition
                || (partition.Leader != self && !partition.Replicas.Contains(self)))
            {
                continue;
            }

            LeaderView? own = ownReplica(id);
            if (partition.Leader == self && (own?.Leader ?? BrokerId.None) == BrokerId.None)
                ended.Add(new Leadership(id.Topic.Value, id.Index, partition.Term.Value));
            else if (own is { } current && current.Leader == self && current.Epoch > partition.Term)
                begun.Add(new Leadership(id.Topic.Value, id.Index, current.Epoch.Value));
            else
                continue;

            // The next round checks whether it still holds.
            _changed.Add(id);
        }

        return ([.. ended], [.. begun]);
    }

    private async Task UpdateAsync(Subject subject, Leadership[] current, long round, CancellationToken cancellation)
    {
        // An ordinary election ends and is reported within one round, and is not announced.
        Leadership[] lasting = [.. current.Intersect(subject.Previous)];
        bool isDue = !lasting.SequenceEqual(subject.Announced) || (lasting.Length > 0 && round % RoundsPerRepeat == 0);
        (subject.Previous, subject.Announced) = (current, lasting);
        if (!isDue)
            return;

        subject.Store(mesh.Self.Broker, lasting);
        await Waiting.AllAsync([.. watch.Image.Brokers.Keys.Where(peer => peer != mesh.Self.Broker).Select(SendAsync)]);

        async Task SendAsync(BrokerId peer) =>
            await mesh.SendAsync(peer, subject.Call, lasting, Interval, cancellation);
    }

    private sealed record Subject(
        PeerCall<Leadership[], NoBody> Call, Action<BrokerId, IReadOnlyCollection<Leadership>> Store)
    {
        public Leadership[] Previous { get; set; } = [];

        public Leadership[] Announced { get; set; } = [];
    }

    [JsonSerializable(typeof(Leadership[]), TypeInfoPropertyName = "Leaderships")]
    private sealed partial class Json : JsonSerializerContext;
}
