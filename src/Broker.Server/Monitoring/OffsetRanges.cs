using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;

namespace Broker.Server.Monitoring;

/// <summary>Reads log start offsets and high watermarks, locally or from a peer, without waking Raft groups.</summary>
internal sealed partial class OffsetRanges(PeerMesh mesh, HostedPartitions partitions)
{
    private const int PartitionsPerCall = 2000;
    private static readonly PeerMethod Method = PeerMethods.OffsetRanges;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    public void Serve() => mesh.Handle(Method, (_, body, _) => new(JsonSerializer.SerializeToUtf8Bytes(
        Array.ConvertAll(
            JsonSerializer.Deserialize(body.Span, RangeJson.Default.KeyArray) ?? [],
            key => Local(new PartitionId(new TopicId(key.Topic), key.Index))),
        RangeJson.Default.BoundsArray!)));

    public Bounds? Local(PartitionId id) => partitions.Find(id) is { IsAttached: true, Status.Abstains: false } found
        ? new Bounds(found.Replica.LogStart.Value, found.HighWatermark.Value)
        : null;

    /// <summary>
    /// Omits the partitions that the peer does not host, and all if it is down or predates this call.
    /// </summary>
    public async Task<Dictionary<PartitionId, Bounds>> FetchAsync(BrokerId peer, IEnumerable<PartitionId> wanted)
    {
        Dictionary<PartitionId, Bounds> found = [];
        foreach (PartitionId[] ids in wanted.Chunk(PartitionsPerCall))
        {
            byte[] request = JsonSerializer.SerializeToUtf8Bytes(
                Array.ConvertAll(ids, id => new Key(id.Topic.Value, id.Index)), RangeJson.Default.KeyArray);
            PeerReply reply = await mesh.CallAsync(peer, Method, request, CallTimeout, CancellationToken.None);
            if (!reply.IsOk)
                break;
            Bounds?[] ranges = JsonSerializer.Deserialize(reply.Body.Span, RangeJson.Default.BoundsArray) ?? [];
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
        public long LagOf(long committed) => Math.Max(0, End - Math.Max(Start, committed));
    }

    internal sealed record Key(Guid Topic, int Index);

    [JsonSerializable(typeof(Key[]))]
    [JsonSerializable(typeof(Bounds[]))]
    private sealed partial class RangeJson : JsonSerializerContext;
}
