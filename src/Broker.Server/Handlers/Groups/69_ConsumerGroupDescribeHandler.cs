using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Groups.Consumer;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ConsumerGroupDescribeRequest, Broker.Protocol.Messages.ConsumerGroupDescribeResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>
/// ConsumerGroupDescribe, versions 0 and 1 (KIP-848). A classic group gets GROUP_ID_NOT_FOUND, which makes tools fall
/// back to DescribeGroups.
/// </summary>
internal sealed class ConsumerGroupDescribeHandler(GroupService groups, IClusterView cluster, Authorizer authorizer)
    : MessageHandler<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(
        ApiKey.ConsumerGroupDescribe)
{
    private const sbyte SpeaksClassic = 0;
    private const sbyte SpeaksThisProtocol = 1;

    protected override ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        foreach (string id in exchange.Request.GroupIds.Distinct())
        {
            ConsumerGroupDescribeResponse.DescribedGroup entry = exchange.Response.Groups.Add();
            entry.GroupId = id;
            (entry.ErrorCode, ConsumerGroup? group, _, _) = groups.Describe(context.Call, id, allowEmptyId: false);
            if (entry.ErrorCode != ErrorCode.None)
                continue;
            if (group is not { Topology: null })
            {
                (entry.ErrorCode, entry.ErrorMessage) =
                    (ErrorCode.GroupIdNotFound, $"Group '{id}' does not exist or does not use the consumer protocol.");
                continue;
            }

            Fill(entry, group);
            if (exchange.Request.IncludeAuthorizedOperations)
                entry.AuthorizedOperations = authorizer.OperationsOn(context.Call, Resource.Group(id));
        }

        return ValueTask.FromResult(true);
    }

    private void Fill(ConsumerGroupDescribeResponse.DescribedGroup entry, ConsumerGroup group)
    {
        (entry.GroupState, entry.GroupEpoch, entry.AssignmentEpoch) =
            (group.State.ToString(), group.Epoch, group.TargetEpoch);
        entry.AssignorName = groups.AssignorOf(group);
        foreach (ConsumerMember member in group.Members.Values)
        {
            ConsumerGroupDescribeResponse.Member told = entry.Members.Add();
            Subscription said = member.Subscription;
            (told.MemberId, told.MemberEpoch) = (member.Id, member.Current.Epoch);
            told.MemberType = said.Classic is null ? SpeaksThisProtocol : SpeaksClassic;
            (told.InstanceId, told.RackId) = (said.InstanceId, said.RackId);
            (told.ClientId, told.ClientHost) = (said.ClientId, said.ClientHost);
            told.SubscribedTopicNames.AddRange(said.Topics);
            told.SubscribedTopicRegex = said.Pattern;

            // The member still owns the partitions that it has not released.
            PartitionSet owned = member.Current.Assigned.With(member.Current.Revoking);
            foreach ((TopicId topic, string name, IEnumerable<int> partitions) in Named(owned))
            {
                ConsumerGroupDescribeResponse.CurrentPartitions has = told.Assignment.TopicPartitions.Add();
                (has.TopicId, has.TopicName) = (topic, name);
                has.Partitions.AddRange(partitions);
            }

            foreach ((TopicId topic, string name, IEnumerable<int> partitions) in Named(member.Target))
            {
                ConsumerGroupDescribeResponse.WantedPartitions wants = told.TargetAssignment.TopicPartitions.Add();
                (wants.TopicId, wants.TopicName) = (topic, name);
                wants.Partitions.AddRange(partitions);
            }
        }
    }

    // Omits deleted topics.
    private IEnumerable<(TopicId Topic, string Name, IEnumerable<int> Partitions)> Named(PartitionSet partitions) =>
        from topic in partitions.ByTopic()
        let known = cluster.Image.FindTopic(topic.Key)
        where known is not null
        select (topic.Key, known.Name, (IEnumerable<int>)topic);
}
