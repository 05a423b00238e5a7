using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Groups.Share;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Queues.Services;
using Broker.Server.Security;

namespace Broker.Server.Handlers.Groups;

/// <summary>ShareGroupDescribe, version 1 (KIP-932).</summary>
internal sealed class ShareGroupDescribeHandler(ShareGroupService groups, IClusterView cluster, Authorizer authorizer)
    : MessageHandler<ShareGroupDescribeRequest, ShareGroupDescribeResponse>(ApiKey.ShareGroupDescribe)
{
    protected override ValueTask<bool> AnswerAsync(
        Exchange<ShareGroupDescribeRequest, ShareGroupDescribeResponse> exchange, RequestContext context)
    {
        foreach (string id in exchange.Request.GroupIds.Distinct())
        {
            ShareGroupDescribeResponse.DescribedGroup entry = exchange.Response.Groups.Add();
            entry.GroupId = id;
            (ShareGroup group, entry.ErrorCode, entry.ErrorMessage) = groups.Describe(context.Call, id);
            if (entry.ErrorCode != ErrorCode.None)
                continue;

            (entry.GroupState, entry.AssignorName) = (group.State, ShareAssignor.Name);
            entry.GroupEpoch = entry.AssignmentEpoch = group.Epoch;
            foreach ((string memberId, ShareMember member) in group.Members)
                Fill(entry.Members.Add(), memberId, member, group.Assignments[memberId]);
            if (exchange.Request.IncludeAuthorizedOperations)
                entry.AuthorizedOperations = authorizer.OperationsOn(context.Call, Resource.Group(id));
        }

        return ValueTask.FromResult(true);
    }

    private void Fill(ShareGroupDescribeResponse.Member entry, string id, ShareMember member, ShareAssignment assigned)
    {
        (entry.MemberId, entry.MemberEpoch) = (id, assigned.Epoch);
        (entry.ClientId, entry.ClientHost, entry.RackId, _) = member;
        entry.SubscribedTopicNames.AddRange(member.Topics);
        foreach (IGrouping<TopicId, int> partitions in assigned.Partitions.ByTopic())
        {
            if (cluster.Image.FindTopic(partitions.Key) is not { } topic)
                continue;
            ShareGroupDescribeResponse.AssignedPartitions named = entry.Assignment.TopicPartitions.Add();
            (named.TopicId, named.TopicName) = (topic.Id, topic.Name);
            named.Partitions.AddRange(partitions);
        }
    }
}
