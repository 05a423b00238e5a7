using Broker.Model.Acls;
using Broker.Server.Configuration;
using Broker.Server.Security;
using Broker.Server.Tests.Network;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static Broker.Model.Acls.AclOperation;
using static Broker.Server.Tests.Security.SecuredBench;

namespace Broker.Server.Tests.Security;

public sealed class AuthorizerTests
{
    private static readonly CallContext Alice = new(new Principal("alice"), "::1", "app", "client", default);

    private readonly AuditLines _audit = new();
    private AclBinding[] _acls = [];

    [Fact]
    public void Acls_for_a_subject_as_earlier_releases_wrote_it_still_apply()
    {
        const string Former = "User:1.2.840.113549.1.9.1=a@b.test,CN=app";
        CallContext app = Alice with { Principal = new("1.2.840.113549.1.9.1=#16086140622e74657374,CN=app") };
        Authorizer authorizer = With("--allow.everyone.if.no.acl.found=false");
        _acls =
        [
            new(Former, Read, AclResourceType.Topic, "a"),
            new("User:*", Write, AclResourceType.Topic, "a"),
            new(Former, Write, AclResourceType.Topic, "a") { Permission = AclPermission.Deny },
        ];

        Assert.True(authorizer.Allows(app, Read, Resource.Topic("a")));
        Assert.False(authorizer.Allows(app, Write, Resource.Topic("a")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_index_agrees_with_a_scan_of_all_acls(bool allowIfNone)
    {
        var random = new Random(27);
        Authorizer authorizer = With($"--allow.everyone.if.no.acl.found={(allowIfNone ? "true" : "false")}");
        AclOperation[] operations = Resource.Topic("").Operations;
        for (int run = 0; run < 5000; run++)
        {
            _acls = [.. Enumerable.Range(0, random.Next(12)).Select(_ => new AclBinding(
                Pick("User:alice", "User:bob", "User:*"),
                Pick<AclOperation>([All, .. operations]),
                Pick(AclResourceType.Topic, AclResourceType.Topic, AclResourceType.Group),
                Pick("a", "ab", "abc", "b", "*"))
            {
                PatternType = Pick(AclPatternType.Literal, AclPatternType.Prefixed),
                Host = Pick("*", "0:0:0:0:0:0:0:1", "192.0.2.9", "::3/126", "::2/127", "0.0.0.0/0"),
                Permission = Pick(AclPermission.Allow, AclPermission.Allow, AclPermission.Deny),
            })];
            (string name, AclOperation wanted) = (Pick("a", "ab", "abcd", "c"), Pick(operations));
            AclBinding[] matching = [.. _acls.Where(a => a.ResourceType == AclResourceType.Topic && a.AppliesTo(name))];
            ILookup<AclPermission, AclOperation> mine = matching
                .Where(acl => acl is { Principal: not "User:bob", Host: not ("192.0.2.9" or "::2/127" or "0.0.0.0/0") })
                .ToLookup(acl => acl.Permission, acl => acl.Operation);
            bool isDenied = mine[AclPermission.Deny].Any(each => each == wanted || each == All);
            bool isAllowed = mine[AclPermission.Allow].Any(each => each == wanted || (each, wanted)
                is (All, _) or (Read or Write or Delete or Alter, Describe) or (AlterConfigs, DescribeConfigs));

            Assert.Equal(
                matching.Length == 0 ? allowIfNone : isAllowed && !isDenied,
                authorizer.Allows(Alice, wanted, Resource.Topic(name)));
        }

        T Pick<T>(params T[] values) => values[random.Next(values.Length)];
    }

    [Fact]
    public void A_role_applies_while_the_user_is_a_member()
    {
        Authorizer authorizer = With();
        _acls = [OnTopic(Read) with { Principal = "Role:ops" }, AclBinding.RoleMember("ops", "alice")];
        Assert.Equal((1 << 3) | (1 << 8), authorizer.OperationsOn(Alice, Resource.Topic(Name)));
        Assert.False(authorizer.CanSeeTopic(Alice with { Principal = new("ops") }, Name));

        _acls = _acls[..1];
        Assert.False(authorizer.CanSeeTopic(Alice, Name));
    }

    [Theory]
    [InlineData("User:bob; User:alice;", "alice", true)]
    [InlineData("User:CN=a,O=b,User:bob", "CN=a,O=b", true)]
    [InlineData("User:CN=a,O=b", "CN=a", false)]
    [InlineData("Role:ops", "alice", true)]
    [InlineData("Role:ops", "ops", false)]
    public void Super_users_are_exempt_even_from_deny_acls(string setting, string user, bool isAllowed)
    {
        _acls = [OnTopic(All) with { Permission = AclPermission.Deny }, AclBinding.RoleMember("ops", "alice")];

        Assert.Equal(
            isAllowed, With($"--super.users={setting}").CanSeeTopic(Alice with { Principal = new(user) }, Name));
    }

    [Theory]
    [InlineData("--super.users=admin")]
    [InlineData("--super.users=User:")]
    [InlineData("--authorizer.class.name=com.example.Authorizer")]
    public void A_bad_setting_is_an_error(string setting) =>
        Assert.Throws<ConfigurationException>(() => TestOptions.With(setting));

    [Theory]
    [InlineData("ord", AclPatternType.Prefixed, false)]
    [InlineData("*", AclPatternType.Literal, false)]
    [InlineData("orders", AclPatternType.Literal, true)]
    [InlineData("orders-eu", AclPatternType.Prefixed, true)]
    public void A_prefix_allows_some_topic_unless_all_of_it_is_denied(string name, AclPatternType type, bool expected)
    {
        _acls =
        [
            OnTopic(Write) with { PatternType = AclPatternType.Prefixed },
            OnTopic(Write, name) with { PatternType = type, Permission = AclPermission.Deny },
        ];

        Assert.Equal(expected, With().AllowsAnyTopic(Alice, Write));
    }

    [Fact]
    public void Client_text_cannot_forge_an_audit_line_and_a_repeated_denial_is_logged_once()
    {
        Authorizer authorizer = With();
        for (int i = 0; i < 2; i++)
            authorizer.Denies(Alice with { ClientId = "x\" a=\\\n\u2028" }, Read, Resource.Group("\u001b[2K"));

        Assert.Equal(
            """denied principal="User:alice" address="::1" client="x\" a=\\\u000a\u2028" operation="Read" """
            + "resource=\"Group:\\u001b[2K\"",
            Assert.Single(_audit.Lines));
    }

    private Authorizer With(params string[] settings) => new(
        TestOptions.With([AuthorizerOn, .. settings]).Authorization, () => _acls, new(_audit), new FakeTimeProvider());
}
