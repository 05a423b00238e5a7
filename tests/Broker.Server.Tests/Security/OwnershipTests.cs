using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;
using Broker.Server.Tests.Handlers;
using Xunit;
using static Broker.Model.Acls.AclOperation;
using static Broker.Server.Tests.Security.SecuredBench;

namespace Broker.Server.Tests.Security;

/// <summary>Who may use a temporary queue, and whose permissions dead letters need.</summary>
public sealed class OwnershipTests : IDisposable
{
    private static readonly CallContext Alice = new(new("alice"), "192.0.2.1", "", "", default);
    private static readonly string OfBob = TemporaryNames.Create(new(12), Guid.Empty, new("bob"));
    private static readonly AclBinding[] OnAll = [OnTopic(All, "*"), OnGroup(All) with { ResourceName = "*" }];

    private readonly HandlerBench _bench = new(AuthorizerOn);

    private Authorizer Authorizer => _bench.Services.Authorizer;

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(Create, "Write Create Describe", "")]
    [InlineData(Describe, "Write Create Describe DescribeConfigs", "Describe DescribeConfigs")]
    [InlineData(
        Alter,
        "Write Create Delete Describe DescribeConfigs AlterConfigs",
        "Delete Describe DescribeConfigs AlterConfigs")]
    public void No_ACL_lets_another_user_read_a_temporary_queue(AclOperation onCluster, string topic, string group)
    {
        Grant(_bench, [.. OnAll, OnCluster(onCluster)]);

        foreach (string name in (string[])[OfBob, $"{OfBob}.dlq"])
            Assert.Equal((topic, group), (Allowed(Resource.Topic(name)), Allowed(Resource.Group(name))));
        Assert.Equal(onCluster != Create, Authorizer.CanSeeTopic(Alice, OfBob));

        string Allowed(Resource resource) =>
            string.Join(' ', resource.Operations.Where(each => Authorizer.Allows(Alice, each, resource)));
    }

    [Fact]
    public void ACLs_alone_decide_for_the_creator_and_for_names_without_an_owner()
    {
        string own = TemporaryNames.Create(new(1), Guid.Empty, Alice.Principal);
        string[] names =
            [own, OfBob.ToLowerInvariant(), "temp-queue.", "temp-queue.1.A", $"temp-queue.1.A{new string('z', 40)}"];
        Assert.All(names, name => Assert.False(Authorizer.Allows(Alice, Read, Resource.Topic(name))));
        Grant(_bench, OnAll);
        Assert.All(names, name => Assert.True(Authorizer.Allows(Alice, Read, Resource.Topic(name))));

        // The form that release 1.1.0 cleans up.
        Assert.True(own.Split('.') is [_, "1", var id] && Guid.TryParseExact(id, "N", out _));
    }

    [Fact]
    public void A_denial_names_only_a_resource_that_the_caller_knows()
    {
        Resource topic = Resource.Topic(Name);
        Assert.Contains("Read permission on Topic:orders.", Authorizer.Denial(Alice, Read, topic)?.Message);
        Assert.DoesNotContain(Name, Authorizer.Explain(Alice, Read, topic, isNameKnown: false));
        Grant(_bench, OnTopic(Describe));
        Assert.Contains(Name, Authorizer.Explain(Alice, Read, topic, isNameKnown: false));
    }

    [Theory]
    [InlineData("orders", "orders.dlq", true, "orders.", true)]
    [InlineData("orders", "orders.dlq", false, "ord", true)]
    [InlineData("orders", "orders.dlq", false, "orders.", false)]
    [InlineData("orders", "shared.dlq", true, "ord", false)]
    [InlineData("payroll", "orders.dlq", true, "ord", false)]
    public void Only_a_queues_own_dead_letters_need_no_user(
        string source, string target, bool wasAuthorized, string aclPrefix, bool isExempt)
    {
        _bench.Cluster.AddTopic(Name, 1, (QueueConfigs.IsQueue, "true"));
        Grant(_bench, OnTopic(All, aclPrefix) with { PatternType = AclPatternType.Prefixed });
        var configs = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal)
            .Add(ShareConfigTable.DeadLetterTopic, target).Add(ShareConfigTable.DeadLetterOwner, "192.0.2.1,gone");
        if (wasAuthorized)
            _bench.Cluster.Apply(new GroupConfigsChanged(Name, configs));

        Assert.Equal(isExempt, DeadLetterOwner.IsExempt(Name, source, target, _bench.Cluster.Image, Authorizer));
    }
}
