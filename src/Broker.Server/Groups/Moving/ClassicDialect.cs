using Broker.Protocol;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Moving;

/// <summary>
/// Translates between classic protocol requests and a consumer protocol group. A classic member is never the leader, so
/// it never computes an assignment. It rejoins whenever it has partitions to revoke or to receive.
/// </summary>
internal static class ClassicDialect
{
    /// <summary>Converts JoinGroup to a full heartbeat. Returns null if the subscription cannot be parsed.</summary>
    public static HeartbeatArgs? AskOf(JoinAsk ask, string memberId, KnownTopics topics)
    {
        if (ask.ProtocolType != Subscriptions.ProtocolType || ask.Protocols.Count == 0
            || Subscriptions.Read(ask.Protocols[0].Metadata) is not { } said)
        {
            return null;
        }

        return new HeartbeatArgs
        {
            MemberId = memberId,
            Epoch = 0,
            InstanceId = ask.InstanceId,
            RackId = said.RackId,
            ClientId = ask.ClientId,
            ClientHost = ask.ClientHost,
            RebalanceTimeout = ask.RebalanceTimeout,
            Topics = said.Topics,
            Owned = PartitionSet.Of(
                from topic in said.OwnedPartitions
                where topics.Shapes.ContainsKey(topic.Topic)
                select (topics.Shapes[topic.Topic].Id, topic.Partitions)),
            Classic = new ClassicSide(ask.SessionTimeout, ask.Protocols),
        };
    }

    public static JoinAnswer AnswerOf(HeartbeatResult answer, JoinAsk ask) => answer.Error != ErrorCode.None
        ? JoinAnswer.Refuse(answer.Error, answer.MemberId)
        : new JoinAnswer
        {
            Error = ErrorCode.None,
            MemberId = answer.MemberId,
            Generation = answer.Epoch,
            ProtocolType = Subscriptions.ProtocolType,
            ProtocolName = ask.Protocols[0].Name,
        };

    /// <summary>Validates a classic member's identity and generation, and finds the member.</summary>
    public static ErrorCode Check(ConsumerGroup group, MemberClaim claim, out ConsumerMember member)
    {
        ConsumerMember? named = group.Members.GetValueOrDefault(claim.MemberId);
        member = named!;
        if (claim.InstanceId is { } instance && group.FindInstance(instance) is { } holder
            && holder.Id != claim.MemberId)
        {
            return ErrorCode.FencedInstanceId;
        }

        if (named?.Subscription.Classic is null)
            return ErrorCode.UnknownMemberId;
        return claim.Generation == named.Current.Epoch ? ErrorCode.None : ErrorCode.IllegalGeneration;
    }

    /// <summary>Whether the member has an old epoch, or partitions to revoke or to receive.</summary>
    public static bool MustJoinAgain(ConsumerGroup group, ConsumerMember member) => member.Current.State switch
    {
        MemberState.Stable => member.Current.Epoch < group.Epoch,
        MemberState.Revoking => true,
        _ => member.Current.Epoch < group.Epoch || member.Target.Except(member.Current.Assigned).Any(
            partition => group.Members.Values.All(other => other.Id == member.Id || !other.Holds(partition))),
    };

    /// <summary>Returns the member's assignment. During a revocation, that is the partitions that it keeps.</summary>
    public static SyncAnswer Sync(ConsumerGroup group, SyncAsk ask)
    {
        ErrorCode error = Check(group, ask.Claim, out ConsumerMember member);
        if (error == ErrorCode.None && (ask.ProtocolType is not (null or Subscriptions.ProtocolType)
            || (ask.ProtocolName is { } name && name != member.Subscription.Classic!.Protocols[0].Name)))
        {
            error = ErrorCode.InconsistentGroupProtocol;
        }

        bool isBehind = error == ErrorCode.None && member.Current.Epoch < group.Epoch;
        if (isBehind && member.Current.State != MemberState.Revoking)
            error = ErrorCode.RebalanceInProgress;
        return error != ErrorCode.None ? SyncAnswer.Refuse(error) : new SyncAnswer
        {
            Error = ErrorCode.None,
            ProtocolType = Subscriptions.ProtocolType,
            ProtocolName = member.Subscription.Classic!.Protocols[0].Name,
            Assignment = Subscriptions.Write(member.Current.Assigned, group.Topics),
        };
    }
}
