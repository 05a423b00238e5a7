using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Xunit;

namespace Broker.Server.Tests.Controller;

public sealed class DecisionQueueTests
{
    private static readonly BrokerId Self = new(1);

    private readonly MetadataGroupFake _group = new();
    private readonly DecisionQueue _queue;

    public DecisionQueueTests()
    {
        _group.Commit(new ClusterCreated(ClusterId.New(new Random(1)), FeatureLevel.Newest));
        _queue = new DecisionQueue(Self, _group.Join(Self), (_, _) => null);
        _group.Lead(Self);
    }

    [Fact]
    public void Consecutive_decisions_of_one_kind_share_an_entry() => OneThread.Run(async () =>
    {
        DecisionKind[] kinds =
        [
            DecisionKind.Update, DecisionKind.Update, DecisionKind.Deletion, DecisionKind.Deletion,
            DecisionKind.Exclusive, DecisionKind.Exclusive, DecisionKind.Update,
        ];

        var replies = await DuringCommitAsync(() => [.. kinds.Select((kind, i) => AddAsync($"g{i}", kind))]);

        Assert.Equal([3, 3, 4, 4, 5, 6, 7], (await Task.WhenAll(replies)).Select(reply => reply.Index));
        Assert.Equal(1 + kinds.Length, _group.Image.GroupConfigs.Count);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_refusal_that_rests_on_an_earlier_decision_stands_only_if_that_is_committed(bool commits) =>
        OneThread.Run(async () =>
    {
        var replies = await DuringCommitAsync(() =>
        {
            _group.NextOutcome = commits ? null : (ProposeStatus.Unknown, false);
            return [AddAsync("same"), AddAsync("same")];
        });

        Assert.Equal(commits ? ControllerStatus.Done : ControllerStatus.Unknown, (await replies[0]).Status);
        Assert.Equal(commits ? ControllerStatus.Refused : ControllerStatus.NotLeader, (await replies[1]).Status);
    });

    [Fact]
    public void A_decision_that_throws_conflicts_or_is_cancelled_affects_no_other() => OneThread.Run(async () =>
    {
        using var cancelled = new CancellationTokenSource();
        var conflict = new Decision([new TopicDeleted(default)], new(ControllerStatus.Done));
        var replies = await DuringCommitAsync(() =>
        {
            Task<ControllerReply>[] all =
            [
                AddAsync("before"),
                _queue.DecideAsync(
                    DecisionKind.Update, _ => throw new InvalidOperationException(), CancellationToken.None),
                _queue.DecideAsync(DecisionKind.Update, _ => conflict, CancellationToken.None),
                _queue.DecideAsync(DecisionKind.Update, image => Add(image, "cancelled"), cancelled.Token),
                AddAsync("after"),
            ];
            cancelled.Cancel();
            return all;
        });

        await Assert.ThrowsAsync<InvalidOperationException>(() => replies[1]);
        Assert.Equal(ControllerStatus.Unknown, (await replies[2]).Status);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => replies[3]);
        Assert.Equal((3, 3), ((await replies[0]).Index, (await replies[4]).Index));
        Assert.Equal(["after", "before", "first"], _group.Image.GroupConfigs.Keys);
    });

    [Fact]
    public void An_entry_stops_growing_at_its_size_limit() => OneThread.Run(async () =>
    {
        string half = new('x', DecisionQueue.BatchBytes / 2);

        var replies = await DuringCommitAsync(() => [.. Enumerable.Range(0, 4).Select(i => AddAsync($"{half}{i}"))]);

        Assert.Equal([3, 3, 4, 4], (await Task.WhenAll(replies)).Select(reply => reply.Index));
    });

    internal static Decision Add(ClusterImage image, string group) => image.GroupConfigs.ContainsKey(group)
        ? new([], new(ControllerStatus.Refused))
        : new([new GroupConfigsChanged(group, image.ConfigsOfGroup(group).Add("a", "b"))], new(ControllerStatus.Done));

    private Task<ControllerReply> AddAsync(string group, DecisionKind kind = DecisionKind.Update) =>
        _queue.DecideAsync(kind, image => Add(image, group), CancellationToken.None);

    /// <summary>Makes the requests while entry 2 is in flight.</summary>
    private async Task<Task<ControllerReply>[]> DuringCommitAsync(Func<Task<ControllerReply>[]> request)
    {
        var commit = new TaskCompletionSource();
        _group.Delay = commit.Task;
        Task<ControllerReply> first = AddAsync("first");
        Task<ControllerReply>[] replies = request();
        await Task.Yield();
        commit.SetResult();
        Assert.Equal(2, (await first).Index);
        return replies;
    }
}
