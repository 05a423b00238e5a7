using Broker.Protocol;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Streams;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Streams;
using Request = Broker.Protocol.Messages.StreamsGroupDescribeRequest;
using Response = Broker.Protocol.Messages.StreamsGroupDescribeResponse;

namespace Broker.Server.Handlers.Groups;

/// <summary>StreamsGroupDescribe, versions 0 and 1 (KIP-1071). Other groups get GROUP_ID_NOT_FOUND.</summary>
internal sealed class StreamsGroupDescribeHandler(
    GroupService groups, StreamsGroupService streams, Authorizer authorizer)
    : MessageHandler<Request, Response>(ApiKey.StreamsGroupDescribe)
{
    /// <summary>As in a Kafka that has no plugin for topology descriptions (KIP-1331).</summary>
    private const sbyte DescriptionNotStored = 1;

    protected override ValueTask<bool> AnswerAsync(Exchange<Request, Response> exchange, RequestContext context)
    {
        // A topology is large, so repeating an id must not multiply the response.
        foreach (string id in exchange.Request.GroupIds.Distinct())
        {
            Response.DescribedGroup entry = exchange.Response.Groups.Add();
            GroupDetails found = groups.Describe(context.Call, id, allowEmptyId: false);
            (entry.GroupId, entry.ErrorCode) = (id, found.Error);
            if (found.Consumer is { Topology: { } topology } group)
            {
                Fill(entry, group, topology);
                entry.AssignorName = groups.AssignorOf(group);
                if (exchange.Request.IncludeTopologyDescription)
                    entry.TopologyDescriptionStatus = DescriptionNotStored;
                if (exchange.Request.IncludeAuthorizedOperations)
                    entry.AuthorizedOperations = authorizer.OperationsOn(context.Call, Resource.Group(id));
            }
            else if (found.Error == ErrorCode.None)
            {
                (entry.ErrorCode, entry.ErrorMessage) =
                    (ErrorCode.GroupIdNotFound, "The group does not exist, or is not a streams group.");
            }
        }

        return ValueTask.FromResult(true);
    }

    private void Fill(Response.DescribedGroup entry, ConsumerGroup group, Topology topology)
    {
        (TopologyLayout layout, entry.Problem) = streams.Inspect(group);
        (entry.GroupState, entry.GroupEpoch, entry.AssignmentEpoch) =
            (group.State.ToString(), group.Epoch, group.TargetEpoch);
        entry.Topology = new() { Epoch = topology.Epoch, Subtopologies = [] };
        foreach (Subtopology part in topology.Subtopologies)
        {
            Response.Subtopology described = entry.Topology.Subtopologies.Add();
            described.SubtopologyId = part.Id;
            described.SourceTopics.AddRange(part.Sources);
            described.RepartitionSinkTopics.AddRange(part.RepartitionSinks);
            Fill(described.RepartitionSourceTopics, part.RepartitionSources, layout);
            Fill(described.StateChangelogTopics, part.Changelogs, layout);
        }

        foreach (ConsumerMember member in group.Members.Values)
            Fill(entry.Members.Add(), member, topology);
    }

    private static void Fill(RecycledList<Response.TopicInfo> into, InternalTopic[] topics, TopologyLayout layout)
    {
        foreach (InternalTopic topic in topics)
        {
            Response.TopicInfo entry = into.Add();
            (entry.Name, entry.ReplicationFactor) = (topic.Name, topic.ReplicationFactor);
            entry.Partitions = layout.Problem is null ? layout.CountOf(topic.Name) : topic.Partitions;
            foreach ((string key, string value) in topic.Configs)
                entry.TopicConfigs.Add(new() { Key = key, Value = value });
        }
    }

    private static void Fill(Response.Member entry, ConsumerMember member, Topology topology)
    {
        (Subscription client, StreamsProcess process) = (member.Subscription, member.Subscription.Process!);
        (entry.MemberId, entry.MemberEpoch) = (member.Id, member.Current.Epoch);
        (entry.ClientId, entry.ClientHost, entry.RackId) = (client.ClientId, client.ClientHost, client.RackId);
        (entry.ProcessId, entry.TopologyEpoch) = (process.Id, process.TopologyEpoch);
        if (process.Endpoint is { } endpoint)
            entry.UserEndpoint = new() { Host = endpoint.Host, Port = endpoint.Port };
        foreach ((string key, string value) in process.Tags)
            entry.ClientTags.Add(new() { Key = key, Value = value });
        Fill(entry.Assignment.ActiveTasks, topology.Tasks(member.Current.Assigned, active: true));
        Fill(entry.Assignment.StandbyTasks, topology.Tasks(member.Current.Assigned, active: false));
        Fill(entry.TargetAssignment.ActiveTasks, topology.Tasks(member.Target, active: true));
        Fill(entry.TargetAssignment.StandbyTasks, topology.Tasks(member.Target, active: false));
    }

    private static void Fill(RecycledList<Response.TaskIds> into, IEnumerable<IGrouping<string, int>> tasks)
    {
        foreach (IGrouping<string, int> subtopology in tasks)
        {
            Response.TaskIds entry = into.Add();
            entry.SubtopologyId = subtopology.Key;
            entry.Partitions.AddRange(subtopology);
        }
    }
}
