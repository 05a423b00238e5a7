using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;

namespace Broker.Server.Elections;

/// <inheritdoc cref="IElections"/>
internal sealed class PreferredElections(
    IClusterView view,
    MetadataWatch watch,
    LeadershipMover mover,
    IPeerSender peers,
    StateLossElections stateLoss,
    TimeProvider time) : IElections
{
    public static readonly PeerCall<ImmutableArray<Handover>, ImmutableArray<ElectionOutcome>> Call = new(
        PeerMethods.TransferLeadership,
        PeerCodec.Json(ElectionJson.Default.ImmutableArrayHandover),
        PeerCodec.Json(ElectionJson.Default.ImmutableArrayElectionOutcome))
    {
        Matches = (requests, outcomes) => outcomes.Length == requests.Length,
    };

    public Task<ImmutableArray<ElectionOutcome>> ElectWithoutStateAsync(
        ImmutableArray<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        stateLoss.ElectAsync(partitions, timeout, cancellation);

    public async Task<ImmutableArray<ElectionOutcome>> ElectPreferredAsync(
        ImmutableArray<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        var outcomes = new ElectionOutcome[partitions.Length];
        var wishes = new SortedDictionary<BrokerId, List<(int At, Handover Wish)>>();
        for (int i = 0; i < partitions.Length; i++)
        {
            outcomes[i] = Judge(partitions[i], out BrokerId leader, out BrokerId preferred);
            if (outcomes[i] != ElectionOutcome.Elected)
                continue;
            if (!wishes.TryGetValue(leader, out List<(int At, Handover Wish)>? list))
                wishes.Add(leader, list = []);
            list.Add((i, new Handover(partitions[i], preferred)));
        }

        await Waiting.AllAsync(wishes.Select(each => AskAsync(each.Key, each.Value, outcomes, timeout, cancellation)));
        List<Handover> granted = [.. wishes.Values.SelectMany(list => list)
            .Where(each => outcomes[each.At] == ElectionOutcome.Elected).Select(each => each.Wish)];
        if (!await watch.UntilAsync(_ => granted.TrueForAll(IsLed), timeout - time.GetElapsedTime(began), cancellation))
            TellUnseen(wishes.Values.SelectMany(list => list), outcomes);
        return [.. outcomes];
    }

    /// <summary>Checks a partition. Here, Elected means that its leader should be asked to transfer.</summary>
    private ElectionOutcome Judge(PartitionId id, out BrokerId leader, out BrokerId preferred)
    {
        leader = preferred = BrokerId.None;
        if (view.Image.FindTopic(id.Topic) is not { } topic || (uint)id.Index >= (uint)topic.Partitions.Count)
            return ElectionOutcome.UnknownPartition;

        leader = view.LeaderOf(topic, id.Index).Leader;
        preferred = TargetOf(topic, topic.Partitions[id.Index], leader);
        if (leader == preferred)
            return ElectionOutcome.NotNeeded;
        return leader == BrokerId.None || !view.IsAlive(preferred)
            ? ElectionOutcome.PreferredNotAvailable
            : ElectionOutcome.Elected;
    }

    /// <summary>The preferred leader. While it is down, a replica in a better rack than the leader's will do.</summary>
    private BrokerId TargetOf(TopicImage topic, PartitionImage partition, BrokerId leader)
    {
        ClusterImage image = view.Image;
        var racks = LeaderRacks.Of(image, topic.Configs);
        BrokerId preferred = image.PreferredLeader(partition, racks);
        return view.IsAlive(preferred) ? preferred : partition.InSync.OrderBy(racks.RankOf).FirstOrDefault(
            each => view.IsAlive(each) && image.MayLead(each) && racks.RankOf(each) < racks.RankOf(leader), preferred);
    }

    private async Task AskAsync(
        BrokerId leader,
        List<(int At, Handover Wish)> wishes,
        ElectionOutcome[] outcomes,
        TimeSpan timeout,
        CancellationToken cancellation)
    {
        ImmutableArray<Handover> asked = [.. wishes.Select(each => each.Wish)];
        PeerResult<ImmutableArray<ElectionOutcome>> result = leader == view.Self
            ? new(PeerCallStatus.Ok, await mover.MoveAsync(asked, cancellation))
            : await peers.SendAsync(leader, Call, asked, timeout, cancellation);
        for (int i = 0; i < wishes.Count; i++)
            outcomes[wishes[i].At] = result.IsOk ? result.Value[i] : ElectionOutcome.TimedOut;
    }

    private bool IsLed(Handover handover) =>
        view.Image.FindTopic(handover.Partition.Topic) is not { } topic
        || view.LeaderOf(topic, handover.Partition.Index).Leader == handover.To;

    private void TellUnseen(IEnumerable<(int At, Handover Wish)> transfers, ElectionOutcome[] outcomes)
    {
        foreach ((int at, Handover transfer) in transfers)
        {
            if (outcomes[at] == ElectionOutcome.Elected && !IsLed(transfer))
                outcomes[at] = ElectionOutcome.TimedOut;
        }
    }
}

[JsonSerializable(typeof(ImmutableArray<Handover>))]
[JsonSerializable(typeof(ImmutableArray<ElectionOutcome>))]
internal sealed partial class ElectionJson : JsonSerializerContext;
