using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Tests.Backups;

public sealed class ConsistentCutTests
{
    private static readonly PartitionId Orders = new(new TopicId(new Guid(1, 0, 0, new byte[8])), 0);
    private static readonly PartitionId Coordinator = new(new TopicId(new Guid(2, 0, 0, new byte[8])), 0);
    private static readonly ImmutableArray<BrokerId> Brokers = [new(1), new(2), new(3)];
    private static readonly Configuration Members = Configuration.Of(VoterSet.Of(Brokers.AsSpan()));

    private static readonly ClusterImage Image = ClusterImage.Empty.Apply(
        [
            new ClusterCreated(new ClusterId(Orders.Topic.Value), FeatureLevel.Floor),
            new TopicCreated(Orders.Topic, "orders", [Brokers], ImmutableSortedDictionary<string, string>.Empty),
            new TopicCreated(
                Coordinator.Topic,
                InternalTopics.TransactionState,
                [Brokers],
                ImmutableSortedDictionary<string, string>.Empty),
        ],
        1);

    private static readonly ConsistentCut Sound = new(
        Paused: [Leader(1, Coordinator, term: 3, commits: 7)],
        Cuts: [Leader(2, Orders, term: 5)],
        Resumed: [Leader(1, Coordinator, term: 3, commits: 7)],
        Terms: [.. Terms(Coordinator, 3, 3, 3), .. Terms(Orders, 5, 5, 5)]);

    [Fact]
    public void A_sound_cut_names_the_leader_of_every_stored_partition() =>
        Assert.Equal([KeyValuePair.Create(Orders, new BrokerId(2))], Sound.Validate(Image));

    [Theory]
    [InlineData(5, 5, null, true)]
    [InlineData(4, 5, 5, true)]
    [InlineData(6, 5, 6, false)]
    [InlineData(4, 5, null, false)]
    [InlineData(null, 5, null, false)]
    public void A_leader_counts_only_with_a_majority_in_its_term(int? first, int? second, int? third, bool counts)
    {
        ConsistentCut cut =
            Sound with { Terms = [.. Terms(Coordinator, 3, 3, 3), .. Terms(Orders, first, second, third)] };

        if (counts)
            Assert.Single(cut.Validate(Image));
        else
            AssertRefused(cut, "no stable leader");
    }

    [Fact]
    public void A_deposed_leaders_cut_is_ignored()
    {
        ConsistentCut cut = Sound with
        {
            Cuts = [Leader(2, Orders, term: 5), Leader(3, Orders, term: 6)],
            Terms = [.. Terms(Coordinator, 3, 3, 3), .. Terms(Orders, 6, 5, 6)],
        };

        Assert.Equal(new BrokerId(3), cut.Validate(Image)[Orders]);
    }

    [Fact]
    public void A_joint_configuration_needs_both_majorities()
    {
        Configuration joint = Members.Towards(Configuration.Of(VoterSet.Of(new BrokerId(2), new(4), new(5))));

        AssertRefused(Sound with { Cuts = [Sound.Cuts[0] with { Members = joint }] }, "no stable leader");
    }

    [Fact]
    public void A_commit_during_the_cut_voids_it() =>
        AssertRefused(Sound with { Resumed = [Leader(1, Coordinator, term: 3, commits: 8)] }, "committed during");

    [Fact]
    public void A_coordinator_that_changes_or_goes_silent_voids_the_cut()
    {
        AssertRefused(Sound with { Resumed = [Leader(2, Coordinator, term: 4, commits: 7)] }, "committed during");
        AssertRefused(Sound with { Resumed = [] }, "committed during");
        AssertRefused(
            Sound with { Terms = [.. Terms(Coordinator, 3, 4, 4), .. Terms(Orders, 5, 5, 5)] }, "no stable leader");
    }

    [Fact]
    public void A_partition_that_was_created_during_the_cut_voids_it()
    {
        AssertRefused(Sound with { Cuts = [] }, "no stable leader");
        AssertRefused(Sound with { Paused = [] }, "no stable leader");
    }

    [Fact]
    public void A_cut_that_may_carry_partitions_still_needs_every_coordinator()
    {
        Assert.Empty((Sound with { Cuts = [] }).Validate(Image, mayCarry: true));
        Assert.Throws<BackupException>(() => (Sound with { Paused = [] }).Validate(Image, mayCarry: true));
    }

    [Fact]
    public void A_partition_is_carried_only_if_no_commit_since_its_cut_can_include_it()
    {
        var previous = new BackupPoint(
            1, default, Image.ClusterId, [], ImmutableSortedDictionary<PartitionId, PartitionBackup>.Empty);

        Carry(Orders, [new("orders", 1), new("other", 0)], previous);
        AssertNotCarried("a committed transaction", () => Carry(Orders, [new("orders", 0)], previous));
        AssertNotCarried("a committed transaction", () => Carry(Orders, null, previous));
        AssertNotCarried("no earlier backup", () => Carry(Orders, [], null));
        AssertNotCarried("no earlier backup", () => Carry(Orders, [], previous with { Cluster = default }));
        AssertNotCarried("other topics depend", () => Carry(Coordinator, [], previous));

        static void Carry(PartitionId id, TopicPartition[]? committed, BackupPoint? previous)
        {
            var sent = new BackupResponse { Reports = [Sound.Paused[0] with { Committed = committed }] };
            CarriedCuts.Validate(Image, [id], BackupResponse.Decode(sent.Encode()).From(Brokers[0]).Reports, previous);
        }

        static void AssertNotCarried(string reason, Action carry) =>
            Assert.Contains(reason, Assert.Throws<BackupException>(carry).Message);
    }

    [Fact]
    public void A_topic_that_was_deleted_during_the_cut_is_left_out() =>
        Assert.Empty(Sound.Validate(Image.Apply([new TopicDeleted(Orders.Topic)], 2)));

    private static void AssertRefused(ConsistentCut cut, string reason) =>
        Assert.Contains(reason, Assert.Throws<BackupException>(() => cut.Validate(Image)).Message);

    private static ReplicaReport Leader(int broker, PartitionId id, int term, long commits = 0) =>
        new(new BrokerId(broker), id, new Term(term), Members, commits);

    private static IEnumerable<ReplicaReport> Terms(PartitionId id, params int?[] terms) =>
        Brokers.Zip(terms).Where(each => each.Second is not null)
            .Select(each => new ReplicaReport(each.First, id, new Term(each.Second!.Value)));
}
