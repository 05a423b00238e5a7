using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Partitions;

namespace Broker.Server.Monitoring;

/// <summary>Reads log start offsets and high watermarks, locally or from a peer, without waking Raft groups.</summary>
internal sealed partial class OffsetRanges(PeerMesh mesh, HostedPartitions partitions, TimeProvider time)
{
    private const int PartitionsPerCall = 2000;
    private const long MaxReadBytes = 16 << 20;

    public static readonly PeerCall<Key[], Bounds?[]> Call = new(
        PeerMethods.OffsetRanges,
        PeerCodec.Json(RangeJson.Default.KeyArray),
        PeerCodec.Json<Bounds?[]>(RangeJson.Default.BoundsArray!));

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    public void Serve() => mesh.Serve(Call, async (_, keys, _) => await LocalAsync(keys));

    public Bounds? Local(PartitionId id)
    {
        if (partitions.Find(id) is not { IsAttached: true, Status.Abstains: false } found)
            return null;

        (Offset start, Offset end, Offset stable) = (found.Replica.LogStart, found.HighWatermark, found.LastStable);
        return new(start.Value, end.Value)
        {
            Bytes = found.Settings.RetentionBytes < 0 ? 0 : found.Replica.BytesFrom(start),
            Stable = stable < end ? stable.Value : null,
        };
    }

    /// <summary>Like <see cref="FetchAsync"/>, from any broker.</summary>
    public async Task<Dictionary<PartitionId, Bounds>> ReadAsync(BrokerId broker, IEnumerable<PartitionId> wanted) =>
        broker == mesh.Self.Broker
            ? (from id in wanted let bounds = Local(id) where bounds is not null select (id, bounds)).ToDictionary()
            : await FetchAsync(broker, wanted);

    /// <summary>
    /// Omits the partitions that the peer does not host, and all if it is down.
    /// </summary>
    public async Task<Dictionary<PartitionId, Bounds>> FetchAsync(BrokerId peer, IEnumerable<PartitionId> wanted)
    {
        Dictionary<PartitionId, Bounds> found = [];
        foreach (PartitionId[] ids in wanted.Chunk(PartitionsPerCall))
        {
            Key[] keys = Array.ConvertAll(ids, id => new Key(id.Topic.Value, id.Index));
            if ((await mesh.SendAsync(peer, Call, keys, CallTimeout, CancellationToken.None)).Value is not { } ranges)
                break;
            foreach ((PartitionId id, Bounds? bounds) in ids.Zip(ranges))
            {
                if (bounds is not null)
                    found[id] = bounds;
            }
        }

        return found;
    }

    /// <summary>Like <see cref="ReadAsync"/>, from each partition's leader.</summary>
    public async Task<Dictionary<PartitionId, Bounds>> ReadLeadersAsync(
        IClusterView cluster, IEnumerable<PartitionId> wanted)
    {
        Task<Dictionary<PartitionId, Bounds>>[] reports =
        [
            .. from id in wanted.Distinct()
               let topic = cluster.Image.FindTopic(id.Topic)
               where topic is not null
               group id by cluster.LeaderOf(topic, id.Index).Leader into led
               where cluster.IsAlive(led.Key)
               select ReadAsync(led.Key, led),
        ];
        await Waiting.AllAsync(reports);
        return reports.SelectMany(each => each.Result).ToDictionary();
    }

    /// <summary>
    /// Omits the records that the leader could not read within its limits, and all if it runs release 1.4.0.
    /// </summary>
    public async Task<Dictionary<(PartitionId, long), FirstRecord>> FindRecordsAsync(
        BrokerId leader, (PartitionId Id, long Offset)[] positions)
    {
        Key[] keys = Array.ConvertAll(positions, at => new Key(at.Id.Topic.Value, at.Id.Index) { From = at.Offset });
        Bounds?[]? found = leader == mesh.Self.Broker
            ? await LocalAsync(keys)
            : (await mesh.SendAsync(leader, Call, keys, CallTimeout, CancellationToken.None)).Value;
        return positions.Zip(found ?? []).Where(each => each.Second?.Record is not null)
            .ToDictionary(each => each.First, each => each.Second!.Record!);
    }

    private async Task<Bounds?[]> LocalAsync(Key[] keys)
    {
        Bounds?[] all = Array.ConvertAll(keys, key => Local(key.Id));
        (long began, long bytes) = (time.GetTimestamp(), 0);
        for (int i = 0; i < keys.Length && bytes < MaxReadBytes; i++)
        {
            if (keys[i].From is not { } from || all[i] is null || partitions.Find(keys[i].Id) is not { } partition)
                continue;

            // Reads must not hold up the peer connection's reader, nor a hung disk the response.
            if (bytes == 0)
                await Task.Yield();
            TimeSpan left = (CallTimeout / 2) - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
                break;
            var read = FirstRecord.FindAsync(partition, from);
            if (!await read.WithinAsync(left, time, CancellationToken.None))
                break;

            (FirstRecord? record, long size) = await read;
            (all[i], bytes) = (all[i]! with { Record = record }, bytes + size);
        }

        return all;
    }

    internal sealed record Bounds(long Start, long End)
    {
        /// <summary>The size of the records, if the topic limits it.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public long Bytes { get; init; }

        /// <summary>The first offset of an open transaction.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public long? Stable { get; init; }

        /// <summary>The result of <see cref="Key.From"/>.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public FirstRecord? Record { get; init; }

        /// <summary>Records that retention has deleted are not lag.</summary>
        public long LagOf(long committed, OffsetGaps gaps) => gaps.Distance(Math.Max(Start, committed), End);
    }

    internal sealed record Key(Guid Topic, int Index)
    {
        /// <summary>Also finds the first record from this offset on.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public long? From { get; init; }

        [JsonIgnore]
        public PartitionId Id => new(new TopicId(Topic), Index);
    }

    [JsonSerializable(typeof(Key[]))]
    [JsonSerializable(typeof(Bounds[]))]
    private sealed partial class RangeJson : JsonSerializerContext;
}
