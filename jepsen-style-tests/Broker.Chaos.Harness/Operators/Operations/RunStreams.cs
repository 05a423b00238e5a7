using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>
/// Starts a Streams application with one store on a topic, waits for its changelog and its tasks, and stops it. If the
/// topic's partition count has changed since the last run, it deletes the changelog, as an application reset does.
/// </summary>
internal sealed class RunStreams() : OperatorAction("run-streams", weight: 1)
{
    private const sbyte MissingSource = 1;
    private const sbyte WrongPartitions = 2;

    public override bool IsChange => false;

    public static StreamsGroupHeartbeatRequest JoinOf(string group, string source, string changelog)
    {
        StreamsGroupHeartbeatRequest.Subtopology part = new() { SubtopologyId = "0", SourceTopics = { source } };
        part.StateChangelogTopics.Add(new() { Name = changelog, ReplicationFactor = 3 });
        return new()
        {
            GroupId = group,
            MemberId = "thread",
            ProcessId = "process",
            RebalanceTimeoutMs = 60_000,
            Topology = new() { Subtopologies = { part } },
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
        };
    }

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        (OperatorCalls calls, string group, string changelog) = (context.Calls, $"{step.Name}-app", $"{step.Name}-log");
        StreamsGroupHeartbeatRequest request = JoinOf(group, step.Name, changelog);
        int tasks = before[step.Name]?.Partitions ?? 0;
        await calls.UntilAsync($"{tasks} tasks", async () =>
        {
            StreamsGroupHeartbeatResponse response = await calls.ToCoordinatorAsync(group, request, 0);
            OperatorCalls.Check(response.ErrorCode, response.ErrorMessage);
            if (response.Status!.Any(status => status.StatusCode == WrongPartitions))
                await calls.SendAsync(new DeleteTopicsRequest { Topics = { new() { Name = changelog } } }, 6);
            return response.ActiveTasks!.Sum(each => each.Partitions.Count) == tasks
                && response.Status!.Any(status => status.StatusCode == MissingSource) == (tasks == 0);
        });

        (request.MemberEpoch, request.Topology) = (-1, null);
        if ((await calls.ToCoordinatorAsync(group, request, 0)).ErrorCode is not ErrorCode.UnknownMemberId and var code)
            OperatorCalls.Check(code);
        StreamsGroupDescribeRequest describe = new() { GroupIds = { group } };
        var found = (await calls.ToCoordinatorAsync(group, describe, 0)).Groups[0];
        OperatorCalls.Check(found.ErrorCode, found.ErrorMessage);
        return new("a stored topology", _ => found.Topology!.Subtopologies![0].SourceTopics.Contains(step.Name));
    }
}
