using Xunit;

namespace Broker.Metadata.Tests;

public sealed class VoterPlannerTests
{
    private static readonly ClusterImage Racked = Cluster.Of("a", "b", "c", "a", "c", "b");

    [Fact]
    public void A_lost_voter_is_replaced_from_the_rack_with_the_fewest_voters() =>
        Assert.Equal("-3 +5", Next(Racked, [1, 2, 3], lost: [3], candidates: [4, 5, 6]));

    [Fact]
    public void A_lost_voter_is_replaced_even_from_a_rack_that_has_one() =>
        Assert.Equal("-3 +4", Next(Racked, [1, 2, 3], lost: [3], candidates: [4]));

    [Fact]
    public void A_half_done_replacement_is_finished_without_another_voter() =>
        Assert.Equal("-3", Next(Racked, [1, 2, 3, 5], lost: [3], candidates: [4, 6]));

    [Fact]
    public void Without_an_observer_the_lost_voter_stays() =>
        Assert.True(VoterPlanner.Next(Racked, Cluster.Ids(1, 2, 3), Cluster.Ids(3), [], true)!.IsStuck);

    [Fact]
    public void A_rack_that_returns_gets_its_voter_back()
    {
        Assert.Equal("-4 +3", Next(Racked, [1, 2, 4], lost: [], candidates: [3, 6]));
        Assert.Equal("-4", Next(Racked, [1, 2, 3, 4], lost: [], candidates: [6]));
        Assert.Null(VoterPlanner.Next(Racked, Cluster.Ids(1, 2, 4), [], Cluster.Ids(3), repairsRacks: false));
    }

    [Fact]
    public void Voters_stay_where_no_change_would_survive_the_loss_of_a_rack()
    {
        Assert.Null(Next(Racked, [1, 2, 3], lost: [], candidates: [4, 5, 6]));
        Assert.Null(Next(Racked, [1, 2, 3, 4, 5], lost: [], candidates: [6]));
        Assert.Null(Next(Racked, [1, 2, 4], lost: [], candidates: [6]));
        Assert.Null(Next(Racked, [1], lost: [], candidates: [2, 3]));
        Assert.Null(Next(Cluster.OfSize(5), [1, 2, 3, 4], lost: [], candidates: [5]));
    }

    [Fact]
    public void Two_voters_in_one_rack_are_not_reduced_to_one() =>
        Assert.Null(Next(Racked, [1, 4], lost: [], candidates: [2, 3]));

    [Fact]
    public void A_quorum_grows_to_three_voters_in_other_racks_once_there_are_enough_observers()
    {
        Assert.Equal(Cluster.Ids(2, 5), VoterPlanner.Additions(Racked, Cluster.Ids(1), Cluster.Ids(4, 2, 6, 5)));
        Assert.Equal(Cluster.Ids(4), VoterPlanner.Additions(Racked, Cluster.Ids(1, 2), Cluster.Ids(4)));
        Assert.Empty(VoterPlanner.Additions(Racked, Cluster.Ids(1), Cluster.Ids(2)));
        Assert.Empty(VoterPlanner.Additions(Racked, Cluster.Ids(1, 2, 3), Cluster.Ids(4, 5)));
    }

    private static string? Next(ClusterImage image, int[] voters, int[] lost, int[] candidates) =>
        VoterPlanner.Next(image, Cluster.Ids(voters), Cluster.Ids(lost), Cluster.Ids(candidates), true) is { } next
            ? $"-{next.Old} +{next.New}".TrimEnd(' ', '+')
            : null;
}
