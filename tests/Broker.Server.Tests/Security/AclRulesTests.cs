using Broker.Model.Acls;
using Broker.Server.Security;
using Xunit;

namespace Broker.Server.Tests.Security;

/// <summary>An ACL is written as PRINCIPAL|OPERATION|TYPE|NAME, with + before a prefix and ! before a DENY.</summary>
public sealed class AclRulesTests
{
    [Theory]
    [InlineData("!user:dave|Read|Topic|a", "write User:NAME")]
    [InlineData("Group:devs|Read|Topic|a", "write User:NAME")]
    [InlineData("dave|Read|Topic|a", "write User:NAME")]
    [InlineData("User: dave|Read|Topic|a", "space")]
    [InlineData("User:dev-*|Read|Topic|a", "no wildcard")]
    [InlineData("Role:*|Read|Topic|a", "no wildcard")]
    [InlineData("!User:a|Read|Topic|secret.*", "no wildcard")]
    [InlineData("User:a|Read|Topic|+*", "no wildcard")]
    [InlineData("User:a|Read|Group|app-*", "no wildcard")]
    [InlineData("User:a|Write|TransactionalId|+tx*", "no wildcard")]
    [InlineData("User:a|Read|Topic|subject:a*", "no wildcard")]
    [InlineData("User:a|Read|Topic|+exchange:*", "no wildcard")]
    [InlineData("User:a|Read|Topic|amqp:queues/shop/*", "no wildcard")]
    [InlineData("User:a|Read|Topic|amqp:queues/shop/", "Only a prefixed")]
    [InlineData("User:a|Read|Topic|amqp:shop", "write amqp:queues")]
    [InlineData("User:a|Read|Topic|vhost:*", "exactly one")]
    [InlineData("User:a|Read|Topic|+vhost:shop", "must be literal")]
    [InlineData("User:a|Read|Topic|subject:", "empty")]
    [InlineData("User:a|Read|Topic|a,b", "no topic's name is")]
    [InlineData("User:a|Read|Topic|Subject:a", "no topic's name is")]
    [InlineData("User:a|Read|Topic|+^orders", "no topic's name starts")]
    [InlineData("User:a|All|User|role:ops", "write User:NAME or Role:NAME")]
    [InlineData("User:a|All|User|Role:", "write User:NAME or Role:NAME")]
    [InlineData("!User:a|Write|Group|g", "no request needs Write")]
    [InlineData("!User:a|Read|Cluster|kafka-cluster", "no request needs Read")]
    public void An_ACL_that_can_never_match_is_refused(string acl, string reason) =>
        Assert.Contains(reason, AclRules.Check(Parse(acl)));

    // What kafka-acls.sh creates: with --producer, --consumer, --idempotent, or an operation that the type supports.
    [Theory]
    [InlineData("Topic|*", "Read Write Create Describe Delete Alter DescribeConfigs AlterConfigs")]
    [InlineData("Group|+a b/ü", "Read Describe Delete DescribeConfigs AlterConfigs")]
    [InlineData("Cluster|kafka-cluster", "Create ClusterAction DescribeConfigs AlterConfigs IdempotentWrite Alter")]
    [InlineData("TransactionalId|*", "Describe Write TwoPhaseCommit")]
    [InlineData("DelegationToken|*", "Describe")]
    [InlineData("User|User:b", "CreateTokens DescribeTokens")]
    public void Every_ACL_of_Kafkas_tool_is_accepted(string resource, string operations) => Assert.All(
        from operation in operations.Split(' ').Append("All")
        from principal in (string[])["User:*", "!User:CN=a b,O=c"]
        select Parse($"{principal}|{operation}|{resource}"),
        acl => Assert.Null(AclRules.Check(acl)));

    [Theory]
    [InlineData("User:CN=*.example.com|Read|Topic|+.")]
    [InlineData("User:cert:*.example.com|Read|Topic|+subject:")]
    [InlineData("Role:ops|Write|Group|g")]
    [InlineData("User:a|Read|Topic|exchange:*")]
    [InlineData("User:a|Read|Topic|amqp:queues/%2F/a%2A")]
    [InlineData("User:*|All|User|Role:all")]
    public void An_unusual_ACL_that_is_harmless_or_can_match_is_accepted(string acl) =>
        Assert.Null(AclRules.Check(Parse(acl)));

    [Theory]
    [InlineData("__schema_registry", "", false)]
    [InlineData("__schema_registry", "User:a|Read|Topic|+__", false)]
    [InlineData("__schema_registry", "User:a|Read|Topic|vhost:/", false)]
    [InlineData("__schema_registry", "User:b|Read|Topic|__schema_registry", false)]
    [InlineData("__schema_registry", "User:a|Read|Topic|subject:*", true)]
    [InlineData("__schema_registry", "User:a|Read|Topic|subject:* !User:*|Read|Topic|subject:x", false)]
    [InlineData("__schema_registry", "User:a|Read|Topic|__schema_registry !User:a|Read|Topic|subject:x", true)]
    [InlineData("__consumer_offsets", "User:a|Read|Group|+a", false)]
    [InlineData("__consumer_offsets", "User:a|Read|Group|*", true)]
    [InlineData("__transaction_state", "User:a|Read|Group|*", false)]
    [InlineData("__transaction_state", "User:a|Describe|TransactionalId|*", true)]
    [InlineData("__other", "", true)]
    public void A_wildcard_opens_an_internal_topic_only_if_it_hides_nothing(string topic, string others, bool isRead)
    {
        AclIndex index =
            new([.. $"User:a|Read|Topic|* {others}".Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Parse)]);

        int allowed = index.Evaluate(["User:a"], "::1", Resource.Topic(topic))!.Value;

        Assert.Equal(isRead, (allowed & AclIndex.Bit(AclOperation.Read)) != 0);
        Assert.NotEqual(0, allowed & AclIndex.Bit(AclOperation.Describe));
    }

    private static AclBinding Parse(string text)
    {
        string[] parts = text.TrimStart('!').Split('|');
        AclResourceType type = Enum.Parse<AclResourceType>(parts[2]);
        return new(parts[0], Enum.Parse<AclOperation>(parts[1]), type, parts[3].TrimStart('+'))
        {
            PatternType = parts[3][0] == '+' ? AclPatternType.Prefixed : AclPatternType.Literal,
            Permission = text[0] == '!' ? AclPermission.Deny : AclPermission.Allow,
        };
    }
}
