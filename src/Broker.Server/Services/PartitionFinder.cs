using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Finds a partition that a client names, and says who leads it where it is not this broker.</summary>
internal sealed class PartitionFinder(IClusterView cluster, IPartitions partitions, Authorizer authorizer)
{
    public ClusterImage Image => cluster.Image;

    /// <summary>Authorizes and finds a topic. A denied name gets the same error whether or not it exists.</summary>
    public ErrorCode FindTopic(in CallContext call, AclOperation operation, TopicRef wanted, out TopicImage? topic)
    {
        topic = wanted.In(cluster.Image);
        if ((wanted.Name ?? topic?.Name) is not { } name || !authorizer.Denies(call, operation, Resource.Topic(name)))
            return topic is null ? wanted.UnknownCode : ErrorCode.None;

        topic = null;
        return ErrorCode.TopicAuthorizationFailed;
    }

    /// <summary>Authorizes the operation on the topic and finds this broker's replica.</summary>
    public ErrorCode Find(in CallContext call, AclOperation operation, TopicPartition wanted, out IPartition? partition)
    {
        partition = null;
        ErrorCode error = FindTopic(call, operation, wanted.Topic, out TopicImage? topic);
        return topic is null ? error : Find(topic, wanted.Partition, out partition);
    }

    /// <summary>Finds this broker's replica of a partition for which the caller is already authorized.</summary>
    public ErrorCode Find(TopicImage? topic, int index, out IPartition? partition)
    {
        partition = null;
        if (topic is null || (uint)index >= (uint)topic.Partitions.Count)
            return ErrorCode.UnknownTopicOrPartition;

        partition = partitions.Find(new PartitionId(topic.Id, index));
        return partition is null ? ErrorCode.NotLeaderOrFollower : ErrorCode.None;
    }

    /// <summary>Whether the client is helped by hearing who leads (KIP-951).</summary>
    public static bool WantsHint(ErrorCode error) =>
        error is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch;

    /// <summary>Who leads, if anybody that the client can reach by its listener is known to.</summary>
    public bool TryFindLeader(
        TopicImage? topic,
        int index,
        string listener,
        out LeaderView leader,
        out NodeAddress node)
    {
        (leader, node) = (default, default);
        if (topic is null || (uint)index >= (uint)topic.Partitions.Count)
            return false;

        leader = cluster.LeaderOf(topic, index);
        return TryFindAddress(leader.Leader, listener, out node);
    }

    /// <summary>
    /// Whom a client may ask that was refused here for that reason. Never this broker where it does not lead: cut off
    /// from the others it may still be the last leader that it knows of, and whoever trusts the hint asks nobody else.
    /// </summary>
    public bool TryFindHint(
        ErrorCode refusal,
        TopicImage? topic,
        int index,
        string listener,
        out LeaderView leader,
        out NodeAddress node) =>
        TryFindNewest(topic, index, listener, out leader, out node)
        && (refusal != ErrorCode.NotLeaderOrFollower || leader.Leader != cluster.Self);

    /// <summary>
    /// Who leads; but where this broker led until now, and does not hear who does, another replica. Some clients ask
    /// nobody else as long as this broker answers, and if that one does not lead, it knows who does. Nobody leads this
    /// term any more, so it is named for the next one: clients then take no notice of what this broker's metadata say
    /// of the last.
    /// </summary>
    public bool TryFindNewest(
        TopicImage? topic,
        int index,
        string listener,
        out LeaderView leader,
        out NodeAddress node)
    {
        bool isKnown = TryFindLeader(topic, index, listener, out leader, out node);
        if ((isKnown && leader.Leader != cluster.Self)
            || Find(topic, index, out IPartition? own) != ErrorCode.None
            || !own!.HasSteppedDown)
        {
            return isKnown;
        }

        BrokerId other = OtherReplica(topic!.Partitions[index].Replicas);
        leader = new LeaderView(other, own.Leader.Epoch.Next());
        return TryFindAddress(other, listener, out node);
    }

    /// <summary>Whether another broker is known to lead.</summary>
    public bool IsLedElsewhere(TopicImage? topic, int index, string listener) =>
        TryFindLeader(topic, index, listener, out LeaderView leader, out _) && leader.Leader != cluster.Self;

    private BrokerId OtherReplica(ImmutableArray<BrokerId> replicas) =>
        replicas.FirstOrDefault(replica => replica != cluster.Self && cluster.IsAlive(replica), BrokerId.None);

    public bool TryFindAddress(BrokerId broker, string listener, out NodeAddress node)
    {
        node = default;
        if (broker == BrokerId.None
            || !cluster.Image.Brokers.TryGetValue(broker, out BrokerRegistration? found)
            || BrokerAddresses.On(found, listener) is not { } address)
        {
            return false;
        }

        node = new NodeAddress(address, found.Rack);
        return true;
    }
}
