using Xunit;

namespace Broker.MetadataQuorum.Tests;

[Trait("Tier", "Default")]
public sealed class ReturningVoterTests
{
    private const byte AppendEntries = 4;
    private const byte InstallSnapshot = 5;
    private const int ResultOffset = 16;
    private const byte Rejected = 0;

    [Fact]
    public async Task A_voter_whose_snapshot_response_was_lost_counts_again()
    {
        await using var quorum = new FaultyQuorum(3) { Tune = options => options with { EntriesPerSnapshot = 10 } };
        int voter = quorum.Except(await quorum.StartAsync())[0];
        quorum[voter].Crash();
        await quorum.CommitAsync(12);

        int snapshots = 0;
        quorum.Network.LosesResponse =
            (_, request, _) => request is [InstallSnapshot, ..] && Interlocked.Increment(ref snapshots) == 1;
        await quorum.RestartAsync(voter);
        await quorum.UntilAsync(() => Volatile.Read(ref snapshots) > 0);

        await RequireVoteAsync(quorum, voter);
    }

    [Fact]
    public async Task A_voter_that_took_a_snapshot_of_entries_whose_response_was_lost_counts_again()
    {
        await using var quorum = new FaultyQuorum(3) { Tune = options => options with { EntriesPerSnapshot = 10 } };
        await quorum.StartAsync();
        await quorum.CommitAsync(10);
        await quorum.UntilCaughtUpAsync(1, 2, 3);
        FaultyBroker leader = quorum[await quorum.LeaderAsync()];
        int voter = quorum.Except(leader.Id)[0];
        quorum[voter].Crash();
        long term = leader.Leadership.Term;
        await quorum.RestartAsync(leader.Id);
        await quorum.UntilAsync(() => quorum.Leader?.Leadership.Term > term);
        await quorum.CommitAsync(3);

        // The voter's snapshot gets a later term than the entry that the leader takes for the voter's last one.
        quorum.Tune = options => options with { EntriesPerSnapshot = 1 };
        quorum.Network.LosesResponse = (id, request, response) =>
            id == voter && request is [AppendEntries, ..] && response.Span[ResultOffset] != Rejected;
        await quorum.RestartAsync(voter);
        await quorum.UntilCaughtUpAsync(voter);
        quorum.Network.LosesResponse = null;

        await RequireVoteAsync(quorum, voter);
    }

    [Fact]
    public async Task A_replaced_voter_that_is_told_so_before_its_log_is_open_becomes_an_observer()
    {
        await using var quorum = new FaultyQuorum(3);
        int voter = quorum.Except(await quorum.StartAsync())[0];
        quorum[voter].Crash();
        await quorum.ChangeAsync(adds: false, voter);

        await quorum.RestartAsync(voter, broker => broker.Disk.IsHung = true);
        await quorum.UntilAsync(() => quorum[voter].Channel.Calls > 0);
        quorum[voter].Disk.IsHung = false;

        await quorum.CommitAsync();
        await quorum.UntilCaughtUpAsync(voter);
        await quorum.UntilAsync(() => quorum[voter].Quorum is { IsVoter: false });
    }

    [Fact]
    public async Task A_first_voter_with_a_new_disk_joins_after_the_other_first_voters_were_replaced()
    {
        await using var quorum = new FaultyQuorum(3);
        await quorum.StartAsync(observers: 2);
        foreach (int old in (int[])[2, 3])
        {
            await quorum.ChangeAsync(adds: true, old + 2);
            await quorum.ChangeAsync(adds: false, old);
            quorum[old].Crash();
        }

        await quorum[1].DisposeAsync();
        Directory.Delete(Path.GetDirectoryName(quorum.DirectoryOf(1))!, recursive: true);
        await quorum.RestartAsync(1);

        await quorum.UntilCaughtUpAsync(1);
        Assert.False(quorum[1].Quorum!.IsVoter);
    }

    // Without the other follower, a commit needs this voter.
    private static async Task RequireVoteAsync(FaultyQuorum quorum, int voter)
    {
        await quorum.CommitAsync();
        await quorum.UntilCaughtUpAsync(voter);
        int leader = await quorum.LeaderAsync();
        quorum[quorum.Except(leader, voter)[0]].Crash();
        await quorum.CommitAsync();
    }
}
