using Broker.Protocol;
using Broker.Protocol.Messages;
using Request = Broker.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Broker.Comparison.Steps;

/// <summary>A streams group (KIP-1071). It has one member, since assignors may divide tasks in any way.</summary>
internal sealed class Streams(Session session, Topics topics, Offsets offsets, Member member)
{
    private (string Subtopology, int[] Partitions)[] _active = [];
    private string[] _sources = [];
    private bool _isCopartitioned;
    private string? _accepted;

    private Dice Dice => session.Dice;

    public Task HeartbeatAsync(bool isValid)
    {
        if (!member.HasJoined)
            return JoinAsync();
        Request request = new() { MemberEpoch = !isValid && Dice.Chance(8) ? member.Epoch + 5 : member.Epoch };
        request.ShutdownApplication = Dice.Chance(5);
        if (Dice.Chance(70))
        {
            (request.ActiveTasks, request.StandbyTasks, request.WarmupTasks) =
                ([], [], !isValid && Dice.Chance(8) ? null : []);
            foreach ((string subtopology, int[] partitions) in _active)
            {
                request.ActiveTasks.Add().SubtopologyId = subtopology;
                request.ActiveTasks[^1].Partitions.AddRange(partitions);
            }
        }

        return SendAsync(request);
    }

    public Task JoinAsync()
    {
        Request.Subtopology part = new() { SubtopologyId = "0" };
        if (_sources is [] || Dice.Chance(10))
            (_sources, _isCopartitioned) = ([.. Dice.Some(topics.Any(), topics.Any()).Distinct()], Dice.Chance(50));
        part.SourceTopics.AddRange(_sources);
        if (_sources.Length > 1 && _isCopartitioned)
            part.CopartitionGroups.Add(new() { SourceTopics = { 0, 1 } });
        Request request = new()
        {
            RebalanceTimeoutMs = Dice.Chance(5) ? -1 : 120_000,
            Topology = Dice.Chance(5) ? null : new() { Subtopologies = { part } },
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
            ProcessId = "process",
            ClientTags = [],
        };
        return SendAsync(request);
    }

    public async Task LeaveAsync()
    {
        await SendAsync(new() { MemberEpoch = -1 });
        member.Forget();
    }

    public Task DescribeAsync() =>
        session.SendAsync(new StreamsGroupDescribeRequest { GroupIds = { offsets.Group.Key } }, offsets.Group);

    private async Task SendAsync(Request request)
    {
        (request.GroupId, request.MemberId) = (offsets.Group.Key, "a!");
        StreamsGroupHeartbeatResponse response = await session.SendAsync(request, offsets.Group);
        if (response.ErrorCode != ErrorCode.None)
            return;
        string? topology = request.Topology is null ? _accepted : session.Text.Of(request.Topology);
        session.Mark(!member.HasJoined && request.RebalanceTimeoutMs > 0 && topology != _accepted, "new topology");
        _accepted = topology;
        IEnumerable<int> before = _active.SelectMany(each => each.Partitions);
        session.Mark(
            response.ActiveTasks?.SelectMany(each => each.Partitions).SequenceEqual(before) == true, "same assignment");
        (member.Id, member.Epoch, member.IsClassic) = (request.MemberId, response.MemberEpoch, false);
        if (response.ActiveTasks is { } tasks)
            _active = [.. tasks.Select(each => (each.SubtopologyId, each.Partitions.ToArray()))];
    }
}
