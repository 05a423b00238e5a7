using Broker.Model;
using Broker.Server.Groups;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.State;
using Xunit;

namespace Broker.Server.Tests.Groups;

public sealed class OffsetExpiryTests
{
    private readonly GroupTable _table = new();

    [Fact]
    public void A_redrive_position_is_kept_until_its_topic_is_deleted()
    {
        Commit("workers.redrive", 0, at: 10);
        Assert.Empty(Expire(before: 20, now: 40));
        Assert.Single(OffsetExpiry.Of(_table, _ => true));
    }

    [Fact]
    public void An_offset_goes_when_its_group_has_been_without_it_and_without_members_for_so_long()
    {
        Commit("simple", 0, at: 10);
        Commit("simple", 1, at: 30);
        Empty("left", since: 30);
        Commit("left", 0, at: 10);
        Empty("gone", since: 15);
        Commit("gone", 0, at: 10);
        Commit("live", 0, at: 10);

        IReadOnlyList<GroupRecord> gone = Expire(before: 20, now: 40);

        Assert.Equal(
            [
                new OffsetRecord("gone", Orders(0), null),
                new GroupMetadataRecord("gone", null),
                new OffsetRecord("simple", Orders(0), null),
            ],
            gone);
    }

    [Theory]
    [InlineData(1_000, 99, 0)]
    [InlineData(1_000, 100, 1)]
    [InlineData(100_000_000, 3_599_999, 0)]
    [InlineData(100_000_000, 3_600_000, 1)]
    public void A_running_group_keeps_other_offsets_while_a_member_may_be_restarting(int retention, int calm, int gone)
    {
        const long Now = 1_000_000_000;
        Empty("live", since: Now - calm);
        Commit("live", 0, at: 10);
        _table.Apply(new OffsetRecord("live", new("audit", 0), new CommittedOffset(1, -1, "", 10)));

        Assert.Equal(
            Enumerable.Repeat(new OffsetRecord("live", new("audit", 0), null), gone), Expire(Now - retention, Now));
    }

    [Fact]
    public void An_offset_with_an_end_of_its_own_goes_then()
    {
        _table.Apply(new OffsetRecord("g", Orders(0), new CommittedOffset(1, -1, "", 10, 50)));
        Assert.Empty(Expire(before: 20, now: 49));
        Assert.Single(Expire(before: 5, now: 51));
    }

    [Fact]
    public void Offsets_of_a_topic_that_is_gone_go_with_it()
    {
        Commit("g", 0, at: 10);
        _table.Apply(new OffsetRecord("g", new TopicPartition("kept", 0), new CommittedOffset(1, -1, "", 10)));
        Assert.Equal(
            [new OffsetRecord("g", Orders(0), null)], OffsetExpiry.Of(_table, topic => topic == "orders"));
    }

    private static TopicPartition Orders(int partition) => new("orders", partition);

    private IReadOnlyList<GroupRecord> Expire(long before, long now) =>
        new OffsetExpiry(before, now, ExpiresUnsubscribed: true)
            .Select(_table, IsLive, group => IsLive(group) ? ReadsOrders : null);

    private static bool IsLive(string group) => group == "live";

    private static bool ReadsOrders(string topic) => topic == "orders";

    private void Commit(string group, int partition, long at) =>
        _table.Apply(new OffsetRecord(group, Orders(partition), new CommittedOffset(1, -1, "", at)));

    private void Empty(string group, long since) => _table.Apply(new GroupMetadataRecord(
        group, new StoredGroup(new(group, 1, "consumer", null, null, []), since)));
}
