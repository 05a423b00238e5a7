using Broker.Protocol;
using Broker.Protocol.Messages;
using Request = Broker.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Broker.Simulation.Clients;

/// <summary>
/// Makes a <see cref="ConsumerMemberClient"/> a stream thread (KIP-1071). The topology has one stateful subtopology, so
/// an active task is a partition of <see cref="Topic"/>.
/// </summary>
internal sealed class StreamsHeartbeats(KafkaClient client, string process, int partitions)
{
    public const string Topic = "stream-input";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    private int[] _standby = [];

    public Task CreateInputAsync(KafkaLink link)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 3000 };
        request.Topics.Add(new() { Name = Topic, NumPartitions = partitions, ReplicationFactor = 3 });
        return link.AskAsync(request, 7, Timeout);
    }

    /// <returns>The active tasks are null if they are unchanged.</returns>
    public async Task<(ErrorCode Error, int Epoch, int[]? Active)> SendAsync(
        KafkaLink link, string group, string member, int epoch, IEnumerable<int> active)
    {
        var request = new Request { GroupId = group, MemberId = member, MemberEpoch = epoch, WarmupTasks = [] };
        if (epoch == 0)
        {
            Request.Subtopology part = new() { SubtopologyId = "0", SourceTopics = { Topic } };
            part.StateChangelogTopics.Add(new() { Name = "stream-changelog", ReplicationFactor = 3 });
            request.Topology = new() { Subtopologies = { part } };
            (request.RebalanceTimeoutMs, request.ProcessId, _standby) = (2000, process, []);
        }

        (request.ActiveTasks, request.StandbyTasks) = (TasksOf(active), TasksOf(_standby));
        StreamsGroupHeartbeatResponse response = await link.AskAsync(request, 0, Timeout);
        int[]? assigned = response.ActiveTasks?.SelectMany(each => each.Partitions).ToArray();
        _standby = response.StandbyTasks?.SelectMany(each => each.Partitions).ToArray() ?? _standby;
        if (assigned?.Intersect(_standby).Any() == true)
            client.Complain($"a member of {group} has a task in both roles");

        // A member may leave before any join has created the group.
        bool isGone = epoch < 0 && response.ErrorCode == ErrorCode.GroupIdNotFound;
        return (isGone ? ErrorCode.None : response.ErrorCode, response.MemberEpoch, assigned);
    }

    private static RecycledList<Request.TaskIds> TasksOf(IEnumerable<int> indexes) =>
        [.. indexes.Select(index => new Request.TaskIds { SubtopologyId = "0", Partitions = { index } })];
}
