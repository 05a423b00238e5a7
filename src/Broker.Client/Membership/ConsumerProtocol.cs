using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol.Messages;

namespace Broker.Client.Membership;

/// <summary>
/// The consumer protocol (KIP-848). Every heartbeat carries the member's full state, so a lost response or a new
/// coordinator needs no special handling.
/// </summary>
internal sealed class ConsumerProtocol(GroupMember member, ConsumerOptions settings) : IMembershipProtocol
{
    private const int Leave = -1;
    private const int LeaveTemporarily = -2;

    private readonly Dictionary<TopicId, string> _names = [];
    private string _memberId = KafkaUuid.Format(Guid.NewGuid());
    private bool _mayBeMember;

    public async Task RunAsync(CancellationToken token)
    {
        // A partition is reported as owned from before it is added until after it is revoked.
        HashSet<(TopicId Topic, int Index)> owned = [], applying = [], target = [];
        int epoch = 0;
        double interval;
        _mayBeMember = true;
        do
        {
            if (!member.IsChanging)
                owned = [.. applying];
            var response = await member.CallAsync(Heartbeat(epoch, owned), each => each.ErrorCode, token)
                .ConfigureAwait(false);
            member.Check(response.ErrorCode, response.ErrorMessage);
            (_memberId, epoch) = (response.MemberId ?? _memberId, response.MemberEpoch);
            member.Joined(_memberId, epoch);
            if (response.Assignment?.TopicPartitions is { } assigned)
                target = [.. assigned.SelectMany(topic => topic.Partitions, (topic, index) => (topic.TopicId, index))];

            if (!member.IsChanging && Named(target) is var named && !named.SetEquals(applying))
            {
                applying = named;
                owned.UnionWith(named);
                member.BeginChange([.. named.Select(each => new TopicPartition(_names[each.Topic], each.Index))]);
            }

            interval = Math.Clamp(response.HeartbeatIntervalMs, 1, settings.HeartbeatInterval.TotalMilliseconds);
        }
        while (await member.WaitAsync(TimeSpan.FromMilliseconds(interval), token).ConfigureAwait(false));
    }

    public Task LeaveAsync(CancellationToken token)
    {
        ConsumerGroupHeartbeatRequest request = Request(settings.GroupInstanceId is null ? Leave : LeaveTemporarily);
        return _mayBeMember ? member.CallAsync(request, each => each.ErrorCode, token) : Task.CompletedTask;
    }

    /// <summary>The partitions whose topic name is known. The others wait for the next metadata refresh.</summary>
    private HashSet<(TopicId Topic, int Index)> Named(HashSet<(TopicId Topic, int Index)> target)
    {
        foreach (TopicSnapshot topic in member.Subscription.Cluster.Topics.Values)
            _names[topic.Id] = topic.Name;
        HashSet<(TopicId Topic, int Index)> named = [.. target.Where(each => _names.ContainsKey(each.Topic))];
        if (named.Count < target.Count)
            member.Subscription.Invalidate();
        return named;
    }

    private ConsumerGroupHeartbeatRequest Request(int epoch) => new()
    {
        GroupId = member.GroupId,
        MemberId = _memberId,
        MemberEpoch = epoch,
        InstanceId = settings.GroupInstanceId,
    };

    private ConsumerGroupHeartbeatRequest Heartbeat(int epoch, HashSet<(TopicId Topic, int Index)> owned)
    {
        ConsumerGroupHeartbeatRequest request = Request(epoch);
        request.RackId = settings.Rack is "" ? null : settings.Rack;
        request.RebalanceTimeoutMs = (int)settings.MaxProcessingTime.TotalMilliseconds;
        request.SubscribedTopicNames = [.. member.Subscription.Topics];
        request.ServerAssignor = settings.Assignor == AssignmentStrategy.Range ? Assignors.Range : null;
        request.TopicPartitions = [];
        foreach (var byTopic in owned.GroupBy(each => each.Topic, each => each.Index))
        {
            var topic = request.TopicPartitions.Add();
            topic.TopicId = byTopic.Key;
            topic.Partitions.AddRange(byTopic);
        }

        return request;
    }
}
