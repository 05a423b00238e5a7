using System.Buffers;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Share;
using Broker.Server.Groups.State;
using Xunit;

namespace Broker.Server.Tests.Groups.Share;

public sealed class ShareCoordinatorTests : IDisposable
{
    private readonly CoordinatorBench _bench = new();

    public ShareCoordinatorTests() => _bench.Group.Lead(1);

    private ShareGroup Group => _bench.Coordinator.DescribeShare("g").Group;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task A_join_is_confirmed_after_its_commit_and_a_plain_heartbeat_writes_nothing()
    {
        Task<ShareResult> join = Send("a", 0);
        _bench.Group.TakeProposals();
        Assert.False(join.IsCompleted);
        _bench.Group.CommitAll();

        Assert.Equal(1, (await join).Group.Assignments["a"].Epoch);
        Assert.True(Send("a", 1).IsCompleted);
    }

    [Fact]
    public async Task Only_the_current_and_the_previous_epoch_are_accepted()
    {
        Assert.Equal(ErrorCode.GroupIdNotFound, await BeatAsync("a", 1));
        foreach ((string member, int epoch) in new[] { ("a", 0), ("b", 0), ("a", 1), ("a", 1), ("b", -1), ("a", 2) })
            Assert.Equal(ErrorCode.None, await BeatAsync(member, epoch));

        Assert.Equal(ErrorCode.FencedMemberEpoch, await BeatAsync("a", 1));
        Assert.Equal(ErrorCode.FencedMemberEpoch, await BeatAsync("a", 4));
        Assert.Equal(ErrorCode.UnknownMemberId, await BeatAsync("b", 2));
        Assert.Equal(ErrorCode.None, await BeatAsync("a", 0));
        Assert.Equal(3, Group.Epoch);
    }

    [Fact]
    public async Task A_silent_member_is_removed_after_the_session_timeout()
    {
        await BeatAsync("a", 0);
        await BeatAsync("b", 0);
        Advance(44);
        await BeatAsync("b", 2);
        Assert.Equal(["a", "b"], Group.Members.Keys);
        Advance(2);
        Assert.Equal(["b"], Group.Members.Keys);
        Advance(44);
        Assert.Equal(("Empty", 4), (Group.State, Group.Epoch));
    }

    [Fact]
    public async Task A_join_that_commits_after_its_timeout_still_gets_a_session()
    {
        Task<ShareResult> join = Send("a", 0);
        _bench.Group.TakeProposals();
        _bench.Time.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (await join).Error);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, await BeatAsync("b", 0));
        Assert.Equal(["a"], Group.Members.Keys);
        Advance(46);
        Assert.Empty(Group.Members);
    }

    [Fact]
    public async Task A_full_group_admits_only_its_own_members()
    {
        Task<ShareResult>[] joins = [.. Enumerable.Range(0, 201).Select(member => Send($"m{member}", 0))];
        for (int writes = 0; writes < 5; writes++)
            Advance(0);

        Assert.Equal(200, Group.Members.Count);
        Assert.Equal(ErrorCode.GroupMaxSizeReached, (await joins[^1]).Error);
        Assert.Equal(ErrorCode.None, await BeatAsync("m0", 0));
    }

    [Fact]
    public async Task Share_groups_and_consumer_groups_reject_each_other()
    {
        await BeatAsync("a", 0);
        await _bench.StoreAsync("consumers", 1);
        var join = new HeartbeatArgs { MemberId = "c", Epoch = 0, ClientId = "", ClientHost = "" };

        Assert.Equal(ErrorCode.GroupIdNotFound, (await Send("a", 0, "consumers")).Error);
        Assert.Equal(ErrorCode.GroupIdNotFound, (await _bench.Coordinator.HeartbeatAsync("g", join)).Error);
        Assert.Equal(ErrorCode.GroupIdNotFound, await _bench.CommitAsync("g", 1));
        Assert.Equal(ErrorCode.GroupIdNotFound, (await _bench.Coordinator.DeleteOffsetsAsync("g", [])).Error);
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Coordinator.Heartbeat("g", new("a", null, 1)));
        Assert.Equal(GroupState.Dead, _bench.Coordinator.Look(groups => groups.Describe("g").State).Found);
        Assert.Equal(-1, await _bench.FetchAsync("g"));
    }

    [Fact]
    public async Task A_group_whose_topic_never_existed_expires_an_hour_after_its_last_member()
    {
        await BeatAsync("a", 0);
        await BeatAsync("a", -1);
        foreach ((int seconds, bool exists) in new[] { (0, true), (3599, true), (1, false) })
        {
            Advance(seconds);
            _bench.Coordinator.ExpireShareGroups();
            Advance(0);
            Assert.Equal(exists, Group.Exists);
        }
    }

    [Fact]
    public async Task Nobody_joins_while_the_delivery_state_is_being_changed()
    {
        await BeatAsync("a", 0);
        await BeatAsync("a", -1);
        var work = new TaskCompletionSource<ShareResult>();
        Task<ShareResult> reset = _bench.Coordinator.WhileEmptyAsync("g", group => group, _ => work.Task);

        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, await BeatAsync("a", 0));
        work.SetResult(new(Group));
        Assert.Equal(ErrorCode.None, (await reset).Error);
        Assert.Equal(ErrorCode.None, await BeatAsync("a", 0));
    }

    [Fact]
    public async Task A_change_of_the_delivery_state_waits_while_state_is_created_in_added_partitions()
    {
        await BeatAsync("a", 0);
        await BeatAsync("a", -1);
        var creation = new TaskCompletionSource();
        Task sweep = _bench.Coordinator.WhilePresentAsync("g", _ => creation.Task);

        Task<ShareResult> reset =
            _bench.Coordinator.WhileEmptyAsync("g", group => group, group => Task.FromResult(new ShareResult(group)));

        Assert.False(reset.IsCompleted);
        creation.SetResult();
        await sweep;
        Assert.Equal(ErrorCode.None, (await reset).Error);
    }

    [Fact]
    public void Assignments_follow_topics_and_survive_a_checkpoint_of_records_applied_in_any_order()
    {
        var id = TopicId.New(new Random(1));
        KnownTopics With(int partitions) => new(ConsumerGroup.NoTopics.Add("jobs", new(id, partitions)), _ => []);
        ShareGroup joined = ShareRules.Heartbeat(new("g"), new("a", 0, "c", "/h", "r", ["jobs"]), With(1), 1).Group;
        Assert.Same(joined, ShareRules.Refresh(joined, With(1)));
        ShareGroup grown = ShareRules.Refresh(joined, With(3));
        Assert.Equal((2, 3), (grown.Epoch, grown.Assignments["a"].Partitions.Count));

        (GroupTable table, GroupTable restored, ArrayBufferWriter<byte> bytes) = (new(), new(), new());
        foreach (ShareRecord record in ShareRecord.Between(new("g"), grown).Reverse())
            table.Apply(record);
        GroupCheckpoint.Write(bytes, [], table);
        GroupCheckpoint.Read(bytes.WrittenSpan, restored);

        Assert.Equivalent(grown, restored.ShareOf("g"), strict: true);
        Assert.Same(restored.ShareOf("g"), Assert.Single(restored.ShareGroups));
    }

    private Task<ShareResult> Send(string member, int epoch, string group = "g") => _bench.Coordinator.HeartbeatAsync(
        group, new ShareHeartbeat(member, epoch, "client", "/host", null, epoch == 0 ? ["jobs"] : null));

    private async Task<ErrorCode> BeatAsync(string member, int epoch)
    {
        Task<ShareResult> result = Send(member, epoch);
        Advance(0);
        return (await result).Error;
    }

    private void Advance(int seconds)
    {
        _bench.Time.Advance(TimeSpan.FromSeconds(seconds));
        _bench.Group.TakeProposals();
        _bench.Group.CommitAll();
    }
}
