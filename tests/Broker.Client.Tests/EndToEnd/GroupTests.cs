using System.Text.RegularExpressions;
using Broker.Model;
using Broker.Protocol;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

public sealed class GroupTests(SharedCluster shared) : ClusterTest(shared)
{
    public static TheoryData<RebalanceProtocol> Protocols => [RebalanceProtocol.Consumer, RebalanceProtocol.Classic];

    [Theory]
    [InlineData(RebalanceProtocol.Auto, AssignmentStrategy.Default, "+4 -2 +2")]
    [InlineData(RebalanceProtocol.Classic, AssignmentStrategy.Range, "+4 -4 +2 -2 +4")]
    [InlineData(RebalanceProtocol.Classic, AssignmentStrategy.CooperativeSticky, "+4 -2 +2")]
    public async Task A_rebalance_during_processing_repeats_and_skips_nothing(
        RebalanceProtocol protocol, AssignmentStrategy assignor, string events)
    {
        await FillAsync(4, 0);
        ConsumerOptions options = InGroup with { Protocol = protocol, Assignor = assignor, MaxBatchRecords = 1 };
        await using Worker first = new(Client, options, Topic) { Process = () => Task.Delay(10) };
        await WriteAsync(4, Numbers(0, 2000));
        await UntilAsync(() => first.Owned == 4 && first.Values.Count > 8);

        await using Worker second = new(Client, options, Topic);
        await UntilAsync(() => first.Owned == 2 && second.Owned == 2);
        first.Process = () => Task.CompletedTask;
        await UntilAsync(() => first.Values.Count + second.Values.Count >= 2000);
        await second.Consumer.CommitAsync(Token);
        await second.DisposeAsync();
        await WriteAsync(4, Numbers(2000, 4));
        await UntilAsync(() => first.Values.Count(value => value >= 2000) == 4);

        Assert.Equal(Numbers(0, 2004), first.Values.Concat(second.Values).Order());
        Assert.Equal(events, string.Join(' ', first.Events));
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task The_record_whose_processing_failed_is_not_committed(RebalanceProtocol protocol)
    {
        await FillAsync(1, 10);
        await Assert.ThrowsAsync<TimeoutException>(async () =>
        {
            await using var failing = Client.CreateConsumer<string, int>(InGroup with { Protocol = protocol });
            failing.Subscribe(Topic);
            await foreach (var record in failing.ReadAsync(Token))
            {
                if (record.Value == 4)
                    throw new TimeoutException();
            }
        });

        await using var next = Client.CreateConsumer<string, int>(InGroup with { Protocol = protocol });
        next.Subscribe(Topic);
        Assert.Equal(Numbers(4, 2), await TakeAsync(next, 2));
        await next.CommitAsync(Token);
        await next.UnsubscribeAsync();
        next.Subscribe(Topic);
        Assert.Equal(Numbers(6, 2), await TakeAsync(next, 2));
    }

    [Fact]
    public async Task A_commit_on_revocation_leaves_out_the_record_whose_processing_failed()
    {
        await FillAsync(1, 10);
        await using var consumer = Client.CreateConsumer<string, int>(InGroup with { AutoCommit = false });
        consumer.Rebalance = new() { OnRevoked = (_, token) => consumer.CommitAsync(token) };
        consumer.Subscribe(Topic);
        await Assert.ThrowsAsync<TimeoutException>(async () =>
        {
            await foreach (var record in consumer.ReadAsync(Token))
            {
                if (record.Value == 4)
                    throw new TimeoutException();
            }
        });

        await consumer.UnsubscribeAsync();

        Assert.Equal(new Offset(4), await consumer.CommittedAsync(First, Token));
    }

    [Fact]
    public async Task Only_stored_offsets_are_committed_when_processing_is_elsewhere()
    {
        await FillAsync(1, 10);
        await using var consumer = Client.CreateConsumer<string, int>(InGroup with { AutoStoreOffsets = false });
        consumer.Rebalance = new() { OnRevoked = (_, _) => Task.FromResult(consumer.StoreOffset(First, new(5))) };
        consumer.Subscribe(Topic);
        await TakeAsync(consumer, 8);

        Assert.True(consumer.StoreOffset(First, new Offset(3)));
        Assert.False(consumer.StoreOffset(First, new Offset(9)));
        consumer.Seek(First, StartPosition.At(new Offset(10)));
        await consumer.CommitAsync(Token);
        Assert.Equal(new Offset(3), await consumer.CommittedAsync(First, Token));

        await consumer.UnsubscribeAsync();
        Assert.Equal(new Offset(5), await consumer.CommittedAsync(First, Token));
        Assert.False(consumer.StoreOffset(First, new Offset(6)));
        await consumer.CommitAsync(new Dictionary<TopicPartition, Offset> { [First] = new(1) }, Token);
        Assert.Equal(new Offset(1), await consumer.CommittedAsync(First, Token));
    }

    [Fact]
    public async Task A_callback_can_seek_and_its_exception_reaches_the_reader()
    {
        await FillAsync(1, 10);
        await using var consumer = Client.CreateConsumer<string, int>(InGroup);
        consumer.Rebalance = new()
        {
            OnAssigned = async (_, token) =>
            {
                consumer.Seek(First, StartPosition.At(await consumer.PositionAsync(First, token) + 7));
                throw new TimeoutException();
            },
        };
        consumer.Subscribe(Topic);

        await Assert.ThrowsAsync<TimeoutException>(() => TakeAsync(consumer, 1).AsTask());
        Assert.Equal(Numbers(7, 3), await TakeAsync(consumer, 3));
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_static_member_restarts_without_a_rebalance(RebalanceProtocol protocol)
    {
        await FillAsync(2, 0);
        ConsumerOptions options = InGroup with { Protocol = protocol, GroupInstanceId = "a" };
        await using Worker before = new(Client, options, Topic);
        await UntilAsync(() => before.Owned == 2);
        await using Worker other = new(Client, options with { GroupInstanceId = "b" }, Topic);
        await UntilAsync(() => before.Owned == 1 && other.Owned == 1 && !other.Events.IsEmpty);
        var owned = before.Consumer.Assignment;

        await before.DisposeAsync();
        await using Worker after = new(Client, options, Topic);
        await UntilAsync(() => after.Owned == 1);

        Assert.Equal(owned, after.Consumer.Assignment);
        Assert.Equal(["+1"], other.Events);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_pattern_follows_new_topics_new_partitions_and_deletions(RebalanceProtocol protocol)
    {
        await Cluster.CreateTopicAsync($"other.{Topic}", 1, Token);
        await using var consumer = Client.CreateConsumer<string, int>(
            InGroup with { Protocol = protocol, SubscriptionRefreshInterval = TimeSpan.FromMilliseconds(50) });
        consumer.Subscribe(new Regex($@"{Topic}(\..*)?"));

        await FillAsync(1, 1);
        Assert.Equal(Numbers(0, 1), await TakeAsync(consumer, 1));
        await Client.Admin.AddPartitionsAsync(Topic, 2, Token);
        await UntilAsync(() => consumer.Assignment.Count == 2);
        await Cluster.CreateTopicAsync($"{Topic}.eu", 1, Token);
        await Client.Admin.DeleteTopicAsync(Topic, Token);
        await UntilAsync(() => consumer.Assignment.SequenceEqual([new($"{Topic}.eu", 0)]));
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_stalled_member_loses_its_partitions_and_joins_again(RebalanceProtocol protocol)
    {
        await FillAsync(2, 0);
        TaskCompletionSource stall = new();
        ConsumerOptions options = InGroup with { Protocol = protocol };
        await using Worker stalled = new(Client, options with { MaxProcessingTime = TimeSpan.FromSeconds(1) }, Topic);
        stalled.Process = () => stall.Task.WaitAsync(Token);
        await WriteAsync(2, Numbers(0, 4));
        await UntilAsync(() => !stalled.Values.IsEmpty && !stalled.Consumer.IsMember);

        await using Worker healthy = new(Client, options, Topic);
        await UntilAsync(() => healthy.Values.Count == 4);
        var error = await Assert.ThrowsAsync<RequestException>(() => stalled.Consumer.CommitAsync(Token));
        stall.SetResult();
        await UntilAsync(() => stalled.Owned == 1 && healthy.Owned == 1);

        Assert.Equal(ErrorCode.UnknownMemberId, error.Code);
        Assert.Equal(["+2", "lost 2"], stalled.Events.Take(2));
        Assert.Single(stalled.Values);
    }

    [Fact]
    public async Task A_static_member_waits_one_session_for_its_instance_id()
    {
        await FillAsync(1, 0);
        ConsumerOptions options = InGroup with { GroupInstanceId = "a" };
        await using Worker holder = new(Client, options, Topic);
        await UntilAsync(() => holder.Owned == 1);
        await using Worker next = new(Client, options, Topic);
        await using var duplicate =
            Client.CreateConsumer<string, int>(options with { SessionTimeout = TimeSpan.FromSeconds(1) });
        duplicate.Subscribe(Topic);

        var error = await Assert.ThrowsAsync<RequestException>(() => TakeAsync(duplicate, 1).AsTask());
        await holder.DisposeAsync();
        await UntilAsync(() => next.Owned == 1);

        Assert.Equal(ErrorCode.UnreleasedInstanceId, error.Code);
        Assert.Equal(["+1", "-1"], holder.Events);
    }

    [Fact]
    public async Task A_rejected_member_reports_the_option_to_change()
    {
        await using var consumer = Client.CreateConsumer<string, int>(
            InGroup with { Protocol = RebalanceProtocol.Classic, SessionTimeout = TimeSpan.FromDays(1) });
        consumer.Subscribe(Topic);

        var error = await Assert.ThrowsAsync<RequestException>(() => TakeAsync(consumer, 1).AsTask());

        Assert.Contains("SessionTimeout must", error.Message, StringComparison.Ordinal);
    }
}
