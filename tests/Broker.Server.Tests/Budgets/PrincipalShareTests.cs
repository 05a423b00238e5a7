using System.Buffers;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Budgets;
using Broker.Server.Controller;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Budgets;

/// <summary>One user cannot take a budget's reserve, whatever names it chooses.</summary>
public sealed class PrincipalShareTests
{
    private const long Entry = MetadataBudget.ReplicaBytes;

    private readonly StateBudgets _budgets = new();
    private readonly Random _random = new(1);
    private ClusterImage _image = new FakeCluster().Image;

    [Theory]
    [InlineData("replicas", Entry, "red", "blue")]
    [InlineData("replicas", Entry, "team1", "team2")]
    [InlineData("metadata", 1792, "red", "blue")]
    public void A_user_stops_at_the_limit_also_after_a_restart(string budget, long topicBytes, string red, string blue)
    {
        Limit(budget, 100 * topicBytes);

        Assert.Equal(100, Fill(name => Create($"{red}.{name}", "User:red")));

        _image = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(_image)));
        Assert.Contains("User:red", Create($"{red}.more", "User:red"));
        Assert.Equal(16, Fill(name => Create($"{blue}.{name}", "User:blue")));
    }

    [Fact]
    public void Topics_without_a_stored_user_count_by_their_ACLs()
    {
        Limit("replicas", 100 * Entry);
        Attribute(Acls(AclResourceType.Topic));

        Assert.Equal(100, Fill(name => Create($"red.{name}", null)));
        Assert.Null(Create("blue.first", null));
        Assert.Empty(_image.ChargedPrincipals);
    }

    [Fact]
    public void A_restore_is_admitted_when_no_other_topic_is()
    {
        Limit("replicas", 100 * Entry);
        Assert.Equal(119, Fill(name => Create(name, null)));

        Assert.Null(Create("restored", null, TopicPurpose.Restore));
    }

    [Fact]
    public void Another_application_of_the_same_user_gets_a_small_part_of_the_reserve()
    {
        Limit("replicas", 100 * Entry);
        Assert.Equal(100, Fill(name => Create($"job-1-{name}", "User:shared")));

        Assert.Equal(4, Fill(name => Create(name, "User:shared")));
        Assert.Null(Create("blue.first", "User:blue"));
    }

    [Theory]
    [InlineData("groups", AclResourceType.Group)]
    [InlineData("members", AclResourceType.Group)]
    [InlineData("share_partitions", AclResourceType.Group)]
    [InlineData("transactional_ids", AclResourceType.TransactionalId)]
    [InlineData("open_transactions", AclResourceType.TransactionalId)]
    [InlineData("producers", AclResourceType.Topic)]
    [InlineData("aborted_transactions", AclResourceType.Topic)]
    [InlineData("share_state", AclResourceType.Topic)]
    public void State_in_partitions_counts_by_the_principal_of_its_prefix(string kind, AclResourceType type)
    {
        StateBudget budget = Limit(kind, 100 * Entry);
        Attribute(Acls(type));

        Assert.Equal(100, Fill(name => Add(budget, $"red.{name}")));
        Assert.Contains("User:red", Add(budget, "crimson.other"));
        Assert.Equal(16, Fill(name => Add(budget, $"blue.{name}")));
    }

    [Fact]
    public void A_prefix_that_teams_share_counts_against_none_of_them()
    {
        StateBudget budget = Limit("groups", 100 * Entry);
        AclBinding[] own = Acls(AclResourceType.Group);
        Attribute([.. own, .. own.Select(acl => acl with { ResourceName = "replies." })]);

        Assert.Equal(100, Fill(name => Add(budget, $"replies.{name}")));
        Assert.Null(Add(budget, "blue.first"));
        Assert.Null(Add(budget, "red.first"));
        Assert.Contains("the prefix 'replies.'", Add(budget, "replies.more"));
    }

    [Fact]
    public void New_client_ids_do_not_give_a_user_the_reserve()
    {
        Limit("groups", 100 * Entry);

        Assert.Equal(104, Fill(name => AddGroup(name, new(name.ToUpperInvariant(), "red", name))));
        Assert.Null(AddGroup("payments", new("app", "blue", "host")));
    }

    [Fact]
    public void Users_whose_groups_have_one_generated_owner_are_distinguished()
    {
        Limit("groups", 100 * Entry);

        Assert.Equal(100, Fill(name => AddGroup($"team1.{name}", new("app", "one", "host"))));
        Assert.Null(AddGroup("team2.first", new("app", "two", "host")));
    }

    private static AclBinding[] Acls(AclResourceType type) =>
    [
        .. from pair in "red:red red:crimson blue:blue a-tool:red a-tool:crimson a-tool:blue".Split(' ')
           let parts = pair.Split(':')
           let acl = new AclBinding($"User:{parts[0]}", AclOperation.All, type, $"{parts[1]}.")
           select acl with { PatternType = AclPatternType.Prefixed },
    ];

    /// <summary>Adds ordinary names until one is refused, and returns how many were admitted.</summary>
    private static int Fill(Func<string, string?> add) => Enumerable.Range(0, 200)
        .First(number => add(string.Concat($"{number:D4}".Select(c => (char)(c - '0' + 'k')))) is not null);

    private static string? Add(StateBudget budget, string owner)
    {
        string? refusal = budget.Admit(owner, Entry, isExisting: false);
        budget.Add(owner, refusal is null ? Entry : 0);
        return refusal;
    }

    private string? AddGroup(string name, BudgetClient client)
    {
        (string owner, ClientShare share) = (FairShare.OwnerOf(name), _budgets.NewGroups.ShareOf(name, client));
        if (_budgets.Groups.Admit(owner, Entry, isExisting: false, share: share) is { } refusal)
            return refusal;
        _budgets.NewGroups.Count(name, client);
        _budgets.Groups.Add(owner, Entry);
        return null;
    }

    private StateBudget Limit(string budget, long bytes)
    {
        _budgets.Configure(new Dictionary<string, long> { [budget] = bytes });
        return _budgets.All.Single(each => each.Name == budget);
    }

    private string? Create(string name, string? principal, TopicPurpose purpose = TopicPurpose.Ordinary)
    {
        var spec = new TopicWish(name, TopicId.New(_random), 1, 3, [], []) { Principal = principal, Purpose = purpose };
        Decision decision = TopicDecisions.Create(
            _image, new([spec], ValidateOnly: false), TopicDefaults.Default, new HashSet<BrokerId>(), new(_budgets));
        _image = _image.Apply(decision.Records, _image.Index + 1);
        return decision.Reply.Topics[0].Refusal?.Message;
    }

    private void Attribute(IEnumerable<AclBinding> acls) =>
        _budgets.Attribute(AccessRules.Empty.Apply(new AccessChanged([.. acls], [], [])));
}
