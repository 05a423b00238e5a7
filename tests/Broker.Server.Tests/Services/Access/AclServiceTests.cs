using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Access;
using Broker.Server.Tests.Handlers;
using Xunit;
using static Broker.Model.Acls.AclOperation;
using static Broker.Server.Tests.Security.SecuredBench;

namespace Broker.Server.Tests.Services.Access;

public sealed class AclServiceTests : IDisposable
{
    private static readonly CallContext Admin = new(new Principal("admin"), "::1", "", "client", default);

    private readonly HandlerBench _bench = new(AuthorizerOn, "--super.users=User:admin");

    private AclService Acls => _bench.Services.AclService;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task Overlapping_filters_delete_every_acl_without_multiplying_the_result()
    {
        AclBinding[] acls = [.. Enumerable.Range(0, 100).Select(number => OnTopic(Read, $"topic-{number}"))];
        await Acls.CreateAsync(Admin, acls);

        AclMatches[] deleted = await Acls.DeleteAsync(Admin, [.. Enumerable.Repeat(new AclFilter(), 100)]);

        Assert.Equal((100, 100), (deleted[0].Acls.Count, deleted[1].Acls.Count));
        Assert.Equal(300, deleted.Sum(each => each.Acls.Count));
        Assert.Empty(_bench.Cluster.Image.Access.Acls);
    }

    [Fact]
    public async Task Invalid_acls_are_rejected_one_by_one()
    {
        AclBinding valid = OnTopic(Read);
        AclBinding member = AclBinding.RoleMember("ops", "alice");
        AclBinding[] invalid =
        [
            OnTopic(Any), OnTopic(0), OnTopic(Read, ""), OnTopic(Read, new string('x', 2000)),
            valid with { Principal = "alice" }, valid with { Principal = "User:" },
            member with { Principal = "a:b" },
            valid with { Host = "localhost" }, valid with { Host = "10.0.0.0/33" }, valid with { Host = "10" },
            valid with { PatternType = AclPatternType.Match }, valid with { ResourceType = AclResourceType.Cluster },
            member with { Permission = AclPermission.Deny }, member with { Principal = "Role:other" },
        ];

        ChangeResult[] results = await Acls.CreateAsync(Admin, [valid, .. invalid]);

        Assert.Equal([ErrorCode.None, .. invalid.Select(_ => ErrorCode.InvalidRequest)], results.Select(r => r.Code));
        Assert.Equal(valid, Assert.Single(_bench.Cluster.Image.Access.Acls));
    }

    [Theory]
    [InlineData("Group:alice")]
    [InlineData("user:alice")]
    [InlineData("a:*")]
    public async Task Another_principal_type_is_refused(string principal)
    {
        AclBinding acl = OnTopic(Read) with { Principal = principal };

        Assert.Equal(ErrorCode.InvalidRequest, (await Acls.CreateAsync(Admin, [acl]))[0].Code);

        Assert.Empty(_bench.Cluster.Image.Access.Acls);
        Assert.Equal(0, new AclIndex([acl]).Evaluate(["User:alice"], "::1", Resource.Topic(Name)));
    }

    [Fact]
    public async Task A_match_filter_deletes_every_acl_that_applies_and_audits_each()
    {
        AclBinding prefix = OnTopic(Read, "ord") with { PatternType = AclPatternType.Prefixed };
        await Acls.CreateAsync(Admin, [OnTopic(Read), OnTopic(Read, "*"), prefix, OnTopic(Read, "ord")]);

        AclMatches[] deleted = await Acls.DeleteAsync(
            Admin, [new AclFilter { ResourceName = Name, PatternType = AclPatternType.Match }]);

        Assert.Equal([OnTopic(Read, "*"), prefix, OnTopic(Read)], deleted[0].Acls);
        Assert.Equal(OnTopic(Read, "ord"), Assert.Single(_bench.Cluster.Image.Access.Acls));
        Assert.Equal(3, _bench.Audit.Lines.Count(line => line.Contains("DeleteAcl")));
    }

    [Fact]
    public void Acls_and_quotas_survive_a_snapshot()
    {
        AclBinding acl =
            OnTopic(Read) with { Host = "::1", Permission = AclPermission.Deny, PatternType = AclPatternType.Prefixed };
        var quota = new ClientQuota(new("alice", QuotaEntity.Default), ClientQuota.RequestPercentage, 0.5);
        var change = new AccessChanged([acl], [], [quota with { Value = 9 }, quota]);
        _bench.Cluster.Apply(change);

        AccessRules restored = ImageCodec.Decode(new(ImageCodec.Encode(_bench.Cluster.Image))).Access;

        Assert.Equal((acl, quota), (Assert.Single(restored.Acls), Assert.Single(restored.Quotas)));
    }
}
