using Xunit;

namespace Broker.MetadataQuorum.Tests;

public sealed class VoterRejoinTests
{
    [Fact]
    public async Task A_voter_rejoins_after_each_kind_of_loss_and_counts_towards_the_quorum()
    {
        await using TestQuorum quorum = await TestQuorum.StartAsync(3);
        await quorum.CommitAsync(Records.Block(0));
        string log = quorum.DirectoryOf(3);
        Action[] losses =
        [
            () => Directory.Delete(Path.GetDirectoryName(log)!, recursive: true),
            () => Directory.Delete(log, recursive: true),
            () => File.WriteAllText(Path.Combine(log, "voters"), "corrupt"),
            () => File.WriteAllText(log + ".founders", "corrupt"),
            () => File.Delete(log + ".founders"),
        ];
        foreach (Action lose in losses)
        {
            await quorum[3].KillAsync();
            lose();
            await RejoinAsync(quorum, 3);
            await quorum.UntilVotersAreAsync(1, 2, 3);
            Assert.False(File.Exists(log + ".rejoin"));
        }

        await quorum[1].KillAsync();
        await quorum.CommitAsync(Records.Numbered(7));
        await quorum.UntilAsync(() => quorum[3].Quorum.Image.Brokers.Count > 0);
        Assert.Equal(10, quorum[3].Quorum.Image.NextProducerId);
    }

    [Fact]
    public async Task Two_of_five_voters_rejoin_at_the_same_time()
    {
        await using TestQuorum quorum = await TestQuorum.StartAsync(5);
        await Task.WhenAll(quorum[4].KillAsync(), quorum[5].KillAsync());

        await Task.WhenAll(RejoinAsync(quorum, 4, wiped: true), RejoinAsync(quorum, 5, wiped: true));

        await quorum.UntilVotersAreAsync(1, 2, 3, 4, 5);
    }

    [Fact]
    public async Task A_removed_voter_stays_an_observer_unless_it_crashed_while_rejoining()
    {
        await using TestQuorum quorum = await TestQuorum.StartAsync(3);
        await quorum[3].KillAsync();
        await quorum.ChangeAsync(by: 1, adds: false, broker: 3);

        await RejoinAsync(quorum, 3, wiped: true);
        Assert.False(quorum[3].Quorum.IsVoter);

        await quorum[3].KillAsync();
        await File.WriteAllBytesAsync(quorum.DirectoryOf(3) + ".rejoin", [], quorum.Token);
        await RejoinAsync(quorum, 3);
        Assert.True(quorum[3].Quorum.IsVoter);
    }

    private static async Task RejoinAsync(TestQuorum quorum, int id, bool wiped = false)
    {
        TestBroker broker = quorum.Start(id, wiped);
        await broker.OpeningEnds;
        Assert.False(broker.Quorum.IsVoter);
        await broker.Quorum.RejoinAsync(quorum.Token);
    }
}
