using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Finds the local replica of a partition that a client names, and the leader to redirect it to.</summary>
internal sealed class PartitionFinder(IClusterView cluster, IPartitions partitions, Authorizer authorizer)
{
    public ClusterImage Image => cluster.Image;

    public Authorizer Authorizer => authorizer;

    /// <summary>Authorizes and finds a topic. A denied name gets the same error whether or not it exists.</summary>
    public ErrorCode FindTopic(in CallContext call, AclOperation operation, TopicRef wanted, out TopicImage? topic) =>
        FindTopic(call, operation, wanted, cluster.Image, out topic);

    /// <summary>Likewise, in a given image.</summary>
    public ErrorCode FindTopic(
        in CallContext call, AclOperation operation, TopicRef wanted, ClusterImage image, out TopicImage? topic)
    {
        topic = wanted.In(image);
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

    /// <summary>Whether a response with this error should name the current leader (KIP-951).</summary>
    public static bool WantsHint(ErrorCode error) =>
        error is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch;

    /// <summary>Finds the leader. Returns false if none is known, or it does not have the client's listener.</summary>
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
    /// Finds the leader hint for a client that got this error. For NOT_LEADER_OR_FOLLOWER, it never finds this broker:
    /// if it is partitioned, it may still be the last leader that it knows of, and a client that trusts the hint would
    /// ask no other broker.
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
    /// Finds the leader, or another live replica if this broker has stepped down and does not know its successor. Some
    /// clients ask no other broker while this one responds, and the other replica either leads or knows the leader. The
    /// current term has no leader any more, so the result has the next epoch, which makes clients ignore this broker's
    /// stale metadata.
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
