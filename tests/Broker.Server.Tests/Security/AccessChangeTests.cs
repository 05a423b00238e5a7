using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Server.Budgets;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Network;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Server.Tests.Security;

/// <summary>State that is derived from the ACLs follows each change, at the cost of that change.</summary>
public sealed class AccessChangeTests
{
    private static readonly CallContext Alice = new(new Principal("alice"), "::1", "app", "client", default);

    private static readonly Resource[] Resources =
    [
        Resource.Topic("a"), Resource.Topic("abc"), Resource.Topic("shop.a"), Resource.Topic("__consumer_offsets"),
        Resource.Group("ab"), Resource.Subject("a"), Resource.Topic("x") with { Declared = ("shop", "a") },
    ];

    private readonly FakeCluster _cluster = new();
    private readonly StateBudgets _budgets = new(8L << 30);
    private readonly Random _random = new(139);

    private AccessRules Rules => _cluster.Image.Access;

    [Fact]
    public void Updated_state_equals_state_that_is_built_from_all_rules()
    {
        (Authorizer followed, AccessSizes sizes) = (NewAuthorizer(), new());
        for (int round = 0; round < 3000; round++)
        {
            // Some rounds outrun the changes that the rules remember.
            for (int changes = round % 50 == 0 ? 20 : _random.Next(3); changes > 0; changes--)
                _cluster.Apply(NextChange());

            Assert.Equal(Describe(NewAuthorizer()), Describe(followed));
            Assert.Equal(AccessSizes.All(Rules).Sum(each => each.Bytes), sizes.TotalOf(Rules));
            Assert.Equal(Rules.Acls.Where(acl => acl.ResourceName == "a"), Rules.AclsNamed("a"));
            _budgets.Attribute(Rules);
            Assert.Equal(
                new PrefixPrincipals(Rules.Acls, AclResourceType.Topic).Of("abc"), _budgets.TopicPrincipals.Of("abc"));
        }

        static string Describe(Authorizer authorizer) => string.Join(' ', Resources.Select(each => (
            authorizer.OperationsOn(Alice, each), authorizer.HasDenyAcl(Alice, Read, each),
            authorizer.AllowsAny(Alice, Write, each), authorizer.HaveSameAcls("a", each.Name),
            authorizer.IsAssignedOutside("/", each.Name))));
    }

    // Allocated bytes stand for the work, because they do not depend on the machine.
    [Theory]
    [InlineData("User:app-{0}", "topic-{0}", AclPatternType.Literal)]
    [InlineData("User:app-{0}", "team-{0}.", AclPatternType.Prefixed)]
    [InlineData("User:app-{0}", "shared", AclPatternType.Literal)]
    [InlineData("User:app", "topic-{0}", AclPatternType.Literal)]
    public void A_change_allocates_at_most_twice_as_much_beside_twenty_times_the_acls(
        string principal, string name, AclPatternType pattern)
    {
        (Authorizer authorizer, MetadataBudget budget) = (NewAuthorizer(), new(_budgets));
        int count = 0;
        Allocated(500);
        long few = Allocated(1);
        Allocated(10_000);

        Assert.InRange(Allocated(1), 1, 2 * few);

        long Allocated(int added)
        {
            AclBinding[] acls = [.. Enumerable.Range(0, added).Select(_ => $"{++count}").Select(number =>
                new AclBinding(
                    principal.Replace("{0}", number), Read, AclResourceType.Topic, name.Replace("{0}", number))
                {
                    PatternType = pattern,
                })];
            long before = GC.GetAllocatedBytesForCurrentThread();
            foreach (AccessChanged change in (AccessChanged[])[new([.. acls], [], []), new([], [acls[0]], [])])
            {
                Assert.Null(budget.Admit(_cluster.Image, AccessRules.Change(_cluster.Image, change)).Refusal);
                _cluster.Apply(change);
                budget.Measure(_cluster.Image, _cluster.Self);
                Assert.True(authorizer.Allows(Alice, Read, Resource.Topic("other")));
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void Budgets_attribute_names_again_only_if_a_prefix_of_their_type_is_granted()
    {
        AclBinding literal = new("User:alice", All, AclResourceType.Topic, "a");
        _budgets.Attribute(Rules);
        (PrefixPrincipals topics, PrefixPrincipals groups) = (_budgets.TopicPrincipals, _budgets.GroupPrincipals);

        Add(literal);
        Assert.Same(topics, _budgets.TopicPrincipals);

        Add(literal with { PatternType = AclPatternType.Prefixed });
        Assert.Equal("User:alice", _budgets.TopicPrincipals.Of("abc"));
        Assert.Same(groups, _budgets.GroupPrincipals);

        void Add(AclBinding acl)
        {
            _cluster.Apply(new AccessChanged([acl], [], []));
            _budgets.Attribute(Rules);
        }
    }

    [Fact]
    public void The_warnings_around_a_change_are_those_that_a_search_of_all_acls_finds()
    {
        Array.ForEach(["a", "a.b", "shop"], host => _cluster.Apply(new VirtualHostDeclaration(host)));
        Array.ForEach(["ab", "a.b.c", "b."], prefix => _cluster.Apply(new TeamSet(new(prefix))));
        int compared = 0;
        for (int round = 0; round < 2000; round++)
        {
            _cluster.Apply(new AccessChanged([Nested(), Nested()], [.. Rules.Acls.Where(_ => Pick(0, 1, 2) == 0)], []));
            AclBinding[] acls = Pick<AclBinding[]>([], [Nested()], [Nested(), Nested()]);
            NameOwner[] owners = Pick<NameOwner[]>([], [new(Pick("a", "a.b.", "abc", "s"), IsHost: Pick(true, false))]);
            string[] expected = Caused(AccessWarnings.Find(
                [.. Rules.Acls.Union(acls)], [.. NameOwner.AllOf(_cluster.Image).Union(owners)]));

            Assert.Equal(expected, Caused(AccessWarnings.FindAround(_cluster.Image, acls, owners)));
            compared += expected.Length;

            string[] Caused(IEnumerable<AccessWarning> all) =>
            [
                .. all.Where(each => each.Causes.Intersect([.. acls, .. owners]).Any())
                    .Select(each => $"{each.Condition}: {each.Text}").Order(StringComparer.Ordinal),
            ];
        }

        Assert.InRange(compared, 1000, int.MaxValue);

        AclBinding Nested() => NextAcl() with
        {
            ResourceName = Pick("", "", "", "subject:", "exchange:", "vhost:")
                + Pick("a", "a.", "a.b", "a.b.", "a.b.c.", "abc", "b.", "shop", "shop.x"),
        };
    }

    [Fact]
    public void The_warnings_of_a_new_acl_allocate_at_most_twice_as_much_beside_twenty_times_the_acls()
    {
        Allocated(500);
        long few = Allocated(0);

        Assert.InRange(Allocated(10_000), 1, 2 * few);

        long Allocated(int added)
        {
            _cluster.Apply(new AccessChanged([.. Enumerable.Range(0, added).Select(i => Grant($"team-{i}."))], [], []));
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Single(AccessWarnings.FindAround(_cluster.Image, [Grant("team-7.billing.")], []));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        static AclBinding Grant(string prefix) =>
            new($"User:{prefix}", All, AclResourceType.Topic, prefix) { PatternType = AclPatternType.Prefixed };
    }

    [Fact]
    public void Long_new_prefixes_allocate_no_more_than_a_search_of_all_acls()
    {
        NameOwner[] owners = [.. "abc".Select(first => new NameOwner(first + new string('x', 1000), IsHost: false))];
        long all = Allocated(() => AccessWarnings.Find([], owners));

        Assert.InRange(Allocated(() => AccessWarnings.FindAround(_cluster.Image, [], owners)), 1, 2 * all);

        static long Allocated(Func<IEnumerable<AccessWarning>> find)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Empty(find());
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private Authorizer NewAuthorizer() => new(
        TestOptions.With([SecuredBench.AuthorizerOn, "--allow.everyone.if.no.acl.found=true"]).Authorization,
        () => Rules.Acls, new(new AuditLines()), new FakeTimeProvider())
    {
        Image = () => _cluster.Image,
    };

    private AccessChanged NextChange() => new(
        [.. Enumerable.Range(0, _random.Next(4)).Select(_ => NextAcl())],
        [.. Rules.Acls.Where(_ => _random.Next(4) == 0), NextAcl()],
        [new ClientQuota(new() { User = Pick("alice", "bob") }, "producer_byte_rate", _random.Next(3))]);

    private AclBinding NextAcl() => _random.Next(12) == 0 ? AclBinding.RoleMember("ops", "alice") : new(
        Pick("User:alice", "User:bob", "User:*", "Role:ops"),
        Pick(All, Read, Write, Describe),
        Pick(AclResourceType.Topic, AclResourceType.Topic, AclResourceType.Group),
        Pick("a", "ab", "*", "subject:a", "vhost:shop", "vhost:/", "amqp:queues/shop/a"))
    {
        PatternType = Pick(AclPatternType.Literal, AclPatternType.Prefixed),
        Host = Pick("*", "*", "::1", "0:0:0:0:0:0:0:1", "::3/126", "192.0.2.9"),
        Permission = Pick(AclPermission.Allow, AclPermission.Allow, AclPermission.Deny),
    };

    private T Pick<T>(params T[] values) => values[_random.Next(values.Length)];
}
