using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;

namespace Broker.Server.Monitoring;

/// <summary>Reads log start offsets and high watermarks, locally or from a peer, without waking Raft groups.</summary>
internal sealed partial class OffsetRanges(PeerMesh mesh, HostedPartitions partitions)
{
    private const int PartitionsPerCall = 2000;

    public static readonly PeerCall<Key[], Bounds?[]> Call = new(
        PeerMethods.OffsetRanges,
        PeerCodec.Json(RangeJson.Default.KeyArray),
        PeerCodec.Json<Bounds?[]>(RangeJson.Default.BoundsArray!));

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    public void Serve() => mesh.Serve(
        Call, (_, keys) => Array.ConvertAll(keys, key => Local(new PartitionId(new TopicId(key.Topic), key.Index))));

    public Bounds? Local(PartitionId id) => partitions.Find(id) is { IsAttached: true, Status.Abstains: false } found
        ? new Bounds(found.Replica.LogStart.Value, found.HighWatermark.Value)
        : null;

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

    internal sealed record Bounds(long Start, long End)
    {
        /// <summary>Records that retention has deleted are not lag.</summary>
        public long LagOf(long committed, OffsetGaps gaps) => gaps.Distance(Math.Max(Start, committed), End);
    }

    internal sealed record Key(Guid Topic, int Index);

    [JsonSerializable(typeof(Key[]))]
    [JsonSerializable(typeof(Bounds[]))]
    private sealed partial class RangeJson : JsonSerializerContext;
}
