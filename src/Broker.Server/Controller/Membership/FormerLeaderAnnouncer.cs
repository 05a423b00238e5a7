using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// Keeps every broker's <see cref="FormerLeaders"/> up to date with this broker's ended leaderships. It calls the peers
/// directly, because the metadata quorum may be down too. Older releases reject the call as unknown.
/// </summary>
/// <param name="ownReplica">The leader that this broker's replica knows; null if the replica is not running.</param>
internal sealed partial class FormerLeaderAnnouncer(
    PeerMesh mesh, MetadataWatch watch, FormerLeaders former, Func<PartitionId, LeaderView?> ownReplica,
    TimeProvider time)
{
    // Repeats reach peers that were disconnected or have restarted.
    private const int RoundsPerRepeat = 3;

    private static readonly PeerMethod Method = PeerMethods.FormerLeader;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private bool _hasChanges = true;

    /// <summary>The image or a replica's status has changed. Any thread.</summary>
    public void Changed() => Volatile.Write(ref _hasChanges, true);

    public async Task RunAsync(CancellationToken cancellation)
    {
        mesh.Handle(Method, (caller, body, _) =>
        {
            former.Replace(caller.Broker, JsonSerializer.Deserialize(body.Span, Json.Default.Ended) ?? []);
            return new(ReadOnlyMemory<byte>.Empty);
        });

        EndedLeadership[] previous = [], announced = [];
        for (long round = 0; ; round++)
        {
            await Task.Delay(Interval, time, cancellation);
            EndedLeadership[] current = Interlocked.Exchange(ref _hasChanges, false) ? [.. FindEnded()] : previous;

            // An ordinary election ends within one round, and is not announced.
            EndedLeadership[] lasting = [.. current.Intersect(previous)];
            if (!lasting.SequenceEqual(announced) || (lasting.Length > 0 && round % RoundsPerRepeat == 0))
                await AnnounceAsync(lasting, cancellation);
            (previous, announced) = (current, lasting);
        }
    }

    private IEnumerable<EndedLeadership> FindEnded()
    {
        foreach (TopicImage topic in watch.Image.Topics.Values)
        {
            for (int index = 0; index < topic.Partitions.Count; index++)
            {
                PartitionImage partition = topic.Partitions[index];
                if (partition.Leader == mesh.Self.Broker
                    && (ownReplica(new PartitionId(topic.Id, index))?.Leader ?? BrokerId.None) == BrokerId.None)
                {
                    yield return new EndedLeadership(topic.Id.Value, index, partition.Term.Value);
                }
            }
        }
    }

    private async Task AnnounceAsync(EndedLeadership[] ended, CancellationToken cancellation)
    {
        former.Replace(mesh.Self.Broker, ended);
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(ended, Json.Default.Ended);
        await Waiting.AllAsync([.. watch.Image.Brokers.Keys.Where(peer => peer != mesh.Self.Broker).Select(SendAsync)]);

        async Task SendAsync(BrokerId peer) => await mesh.CallAsync(peer, Method, body, Interval, cancellation);
    }

    [JsonSerializable(typeof(EndedLeadership[]), TypeInfoPropertyName = "Ended")]
    private sealed partial class Json : JsonSerializerContext;
}
