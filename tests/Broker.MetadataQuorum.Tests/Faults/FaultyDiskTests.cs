using Broker.Metadata;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

/// <summary>No disk monitor reports these disks, so the quorum has to cope by itself.</summary>
[Trait("Tier", "Default")]
public sealed class FaultyDiskTests
{
    [Fact]
    public async Task A_hung_follower_does_not_stop_a_leader_that_takes_snapshots()
    {
        await using var quorum = new FaultyQuorum(3)
        {
            Tune = options => options with { EntriesPerSnapshot = 3, RequestTimeout = TimeSpan.FromSeconds(10) },
        };
        FaultyDisk disk = quorum[quorum.Except(await quorum.StartAsync())[0]].Disk;

        disk.IsHung = true;

        await quorum.CommitAsync(20);
        await quorum.UntilAsync(() => disk.Blocked > 0);
    }

    [Fact]
    public async Task A_hung_voter_does_not_stop_an_election()
    {
        await using var quorum = new FaultyQuorum(5);
        int leader = await quorum.StartAsync();
        FaultyDisk disk = quorum[quorum.Except(leader)[0]].Disk;
        disk.IsHung = true;
        await quorum.CommitAsync();
        await quorum.UntilAsync(() => disk.Blocked > 0);

        quorum[await quorum.LeaderAsync()].Crash();

        await quorum.CommitAsync();
    }

    [Fact]
    public async Task A_leader_waits_for_followers_that_all_flush_slowly()
    {
        await using var quorum = new FaultyQuorum(3)
        {
            Tune = options => TestQuorum.Steady(options) with { RequestTimeout = TimeSpan.FromSeconds(1) },
        };
        FaultyBroker leader = quorum[await quorum.StartAsync()];
        FaultyDisk[] disks = [.. quorum.Except(leader.Id).Select(id => quorum[id].Disk)];
        CancellationToken token = TestContext.Current.CancellationToken;

        Array.ForEach(disks, disk => disk.IsHung = true);
        ValueTask<ProposeOutcome> proposal =
            leader.Quorum!.ProposeAsync(leader.Leadership.Term, [Records.Numbered(1)], token);
        await quorum.UntilAsync(() => disks.All(disk => disk.Blocked > 0));
        await Task.Delay(TimeSpan.FromSeconds(5), token);
        Array.ForEach(disks, disk => disk.IsHung = false);

        Assert.Equal(ProposeStatus.Committed, (await proposal).Status);
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(3, 1)]
    [InlineData(5, 4)]
    public async Task Voters_whose_votes_take_longer_than_the_election_timeout_elect_a_leader(int voters, int slow)
    {
        await using var quorum = new FaultyQuorum(voters);
        int leader = await quorum.StartAsync();
        foreach (int id in quorum.Except(leader).TakeLast(slow))
            quorum[id].Disk.FlushTime = TimeSpan.FromMilliseconds(Tier.IsFull ? 1000 : 200);

        quorum[leader].Crash();

        await quorum.CommitAsync();
    }

    [Fact]
    public async Task A_candidate_that_won_with_a_full_disk_leads_when_space_is_freed()
    {
        await using var quorum = new FaultyQuorum(3);
        int lagging = quorum.Except(await quorum.StartAsync())[0];
        quorum[lagging].Crash();
        await quorum.CommitAsync();
        int leader = await quorum.LeaderAsync();
        quorum[leader].Crash();
        FaultyDisk disk = quorum[quorum.Except(leader, lagging).Single()].Disk;

        disk.IsFull = true;
        await quorum.RestartAsync(lagging);
        await quorum.UntilAsync(() => disk.Refusals > 0);
        await Task.Delay(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
        disk.IsFull = false;

        await quorum.CommitAsync();
    }

    [Fact]
    public async Task A_leader_with_a_full_disk_is_replaced_and_votes_again_when_space_is_freed()
    {
        await using var quorum = new FaultyQuorum(3);
        int full = await quorum.StartAsync();

        quorum[full].Disk.IsFull = true;
        await quorum.CommitAsync();
        await quorum.UntilCaughtUpAsync(full);

        quorum[full].Disk.IsFull = false;
        quorum[await quorum.LeaderAsync()].Crash();
        await quorum.CommitAsync();
    }
}
